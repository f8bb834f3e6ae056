package dev.pagetwin.checker.linux.search.strategy.random;

import dev.pagetwin.checker.linux.guest.calls.CallRow;
import dev.pagetwin.checker.linux.guest.calls.CallRow.Condition;
import dev.pagetwin.checker.linux.guest.calls.CallTable;
import dev.pagetwin.checker.linux.guest.calls.Capabilities;
import dev.pagetwin.checker.linux.search.state.Dice;
import dev.pagetwin.checker.litmus.syscall.Arg;
import dev.pagetwin.checker.litmus.syscall.Call;
import dev.pagetwin.checker.litmus.syscall.CallType;
import dev.pagetwin.checker.litmus.syscall.Program;
import java.util.List;
import java.util.Set;

/**
 * The random choices that hold for a whole program. If each call drew them anew, all programs would be much alike.
 *
 * @param hasLargeRange whether the program's addresses have room for PMD mappings
 * @param wide whether a mapping at the end of the range goes on for 4 GiB, and so owns whole page tables
 * @param storesFewValues so that KSM can merge pages
 */
record ProgramShape(
        boolean hasLargeRange,
        boolean wide,
        boolean mapsFile,
        MapWeights mapWeights,
        boolean usesGuests,
        int taggedInFour,
        boolean storesFewValues,
        int wholeFoliosInEight) {
    static final int MAX_ACCESS = 32;

    /** In a large range, longer accesses would only cost time. */
    private static final int MAX_ACCESS_IF_LARGE = 4;

    /** In pages. */
    private static final int MAX_SMALL_RANGE = 256;

    /** Weights of file mappings. Anonymous mappings have 12. */
    private static final int NO_FILES = 0, FEW_FILES = 2, SOME_FILES = 6, MOSTLY_FILES = 40;

    private static final int COMMON = 30;

    /** A call with at least this weight is left out less often. */
    private static final int FREQUENT = 16;

    private static final int STRESS_FACTOR = 3;

    private static final List<CallRow> ROWS = CallTable.rows();
    private static final List<String> FAMILIES = List.of("uffd", "vma", "swap", "sharing", "file");

    record MapWeights(int anonymous, int sharedFile, int privateFile, int droppable) {
        private static final MapWeights MOSTLY_PRIVATE_FILE = new MapWeights(1, 1, 12, 0);

        int draw(Dice dice) {
            return dice.weighted(anonymous, sharedFile, privateFile, droppable);
        }
    }

    /** The features that {@code start} uses become likely. */
    static ProgramShape draw(Program start, Dice dice) {
        Call setup = start.setup();
        boolean hasLargeRange = setup.get(Arg.PAGES) > MAX_SMALL_RANGE;
        boolean wide = drawWide(start, dice);
        int fileWeight = drawFileWeight(start, dice);
        MapWeights mapWeights = drawMapWeights(setup, fileWeight, dice);
        boolean usesGuests = start.calls().stream().anyMatch(call -> call.type().isByKvmGuest());
        int taggedInFour;
        if (usesGuests) {
            taggedInFour = dice.of(0, 0, 0, 2);
        } else if (hasLargeRange) {
            taggedInFour = dice.of(4, 2, 0, 0, 0);
        } else {
            taggedInFour = dice.of(4, 4, 4, 2, 1, 0, 0);
        }
        boolean alwaysTagged = taggedInFour == 4;
        boolean storesFewValues = dice.oneIn(alwaysTagged ? 8 : 2);
        int wholeFoliosInEight = 0;
        boolean usesLargeFolios = setup.has(Arg.ORDER);
        if (usesLargeFolios) {
            wholeFoliosInEight = hasLargeRange ? dice.of(7, 5, 7) : dice.of(2, 5, 7);
        }
        return new ProgramShape(
                hasLargeRange,
                wide,
                fileWeight != NO_FILES,
                mapWeights,
                usesGuests,
                taggedInFour,
                storesFewValues,
                wholeFoliosInEight);
    }

    private static boolean drawWide(Program start, Dice dice) {
        if (start.uses(Arg.WIDE)) {
            return true;
        }
        boolean startsAtAddressZero = start.setup().has(Arg.LOW);
        if (startsAtAddressZero) {
            return false;
        }
        return dice.oneIn(start.setup().has(Arg.HUGETLB) ? 4 : 10);
    }

    private static int drawFileWeight(Program start, Dice dice) {
        boolean fileIsOnDisk = start.setup().has(Arg.FILE);
        if (fileIsOnDisk) {
            return MOSTLY_FILES;
        }
        if (start.uses(Arg.MAP)) {
            return SOME_FILES;
        }
        return dice.of(NO_FILES, NO_FILES, NO_FILES, FEW_FILES, SOME_FILES, MOSTLY_FILES, MOSTLY_FILES);
    }

    private static MapWeights drawMapWeights(Call setup, int fileWeight, Dice dice) {
        boolean fileIsExecutable = setup.is(Arg.FILE, "text");
        if (fileIsExecutable) {
            return MapWeights.MOSTLY_PRIVATE_FILE;
        }
        int anonymous = 12;
        int sharedFile = 2 * fileWeight;
        int privateFile = dice.of(0, 1, 3) * fileWeight;
        int droppable = dice.oneIn(12) ? 6 : 0;
        return new MapWeights(anonymous, sharedFile, privateFile, droppable);
    }

    int maxAccessPages() {
        return hasLargeRange ? MAX_ACCESS_IF_LARGE : MAX_ACCESS;
    }

    int[] drawCallWeights(Call setup, List<CallType> favoured, Capabilities kernel, Dice dice) {
        Set<Condition> conditions = Condition.ofSetup(setup, kernel.pmdOrder());
        if (mapsFile) {
            conditions.add(Condition.FILES);
        }
        if (storesFewValues) {
            conditions.add(Condition.FEW_VALUES);
        }
        if (wide) {
            conditions.add(Condition.WIDE);
        }
        if (usesGuests) {
            conditions.add(Condition.GUEST);
        }
        int[] weights = drawWeights(dice, conditions);
        for (CallType type : favoured) {
            boolean lacksGuest = type.isByKvmGuest() && !usesGuests;
            if (!lacksGuest && !CallTable.row(type).has(CallRow.Flag.SLOW)) {
                weights[type.ordinal()] = Math.max(weights[type.ordinal()], COMMON);
            }
        }
        return weights;
    }

    /**
     * Swarm testing: of the weights in the {@link CallTable}, a program leaves out most types and stresses one family.
     * Arrays of weights are indexed by the ordinal of the {@link CallType}.
     */
    private static int[] drawWeights(Dice dice, Set<Condition> conditions) {
        int keptInEight = dice.of(1, 2, 3, 5);
        int[] weights = new int[ROWS.size()];
        for (CallRow row : ROWS) {
            boolean isRareAndSkipped = row.has(CallRow.Flag.RARE) && !dice.oneIn(8);
            int weight = isRareAndSkipped ? 0 : row.weight().forConditions(conditions);
            int oddsInEight = weight >= FREQUENT ? keptInEight + 2 : keptInEight;
            boolean kept = row.has(CallRow.Flag.ALWAYS) || dice.timesOutOf(oddsInEight, 8);
            weights[row.type().ordinal()] = kept ? weight * dice.of(1, 1, 2, 3) : 0;
        }
        String family = dice.of(FAMILIES);
        for (CallRow row : ROWS) {
            if (row.family().equals(family)) {
                weights[row.type().ordinal()] *= STRESS_FACTOR;
            }
        }
        // Some calls test little unless the program also makes a related call.
        addPartner(weights, CallType.FORK, CallType.EXIT, 4);
        addPartner(weights, CallType.FORK, CallType.RECLAIM, conditions.contains(Condition.HUGETLB) ? 100 : 3);
        addPartner(weights, CallType.DMA, CallType.PIN, 3);
        addPartner(weights, CallType.MLOCK, CallType.MUNLOCK, 2);
        return weights;
    }

    private static void addPartner(int[] weights, CallType call, CallType partner, int divisor) {
        weights[partner.ordinal()] = Math.max(weights[partner.ordinal()], weights[call.ordinal()] / divisor);
    }
}
