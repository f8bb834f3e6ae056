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
 * The random choices that hold for the whole of one random test program, such as how many of its mappings have MTE
 * tags. If each call drew these anew, all programs would have much the same mix. Drawing them once makes the programs
 * differ. In {@code dice.of}, a value that is listed twice is twice as likely.
 *
 * @param hasLargeRange whether the range of addresses that the program uses is large enough for PMD mappings
 * @param wide whether a mapping that reaches the end of that range goes on for another 4 GiB, and so owns whole page
 *     tables
 * @param mapsFile whether the program maps a file. Each program has one file that it can use.
 * @param mapWeights how often an mmap is anonymous, maps the file shared or private, or has {@code MAP_DROPPABLE}
 * @param usesGuests whether KVM guests access the pages
 * @param taggedInFour out of four mappings, how many have {@code PROT_MTE}
 * @param storesFewValues whether the program stores few different values, so that KSM can merge its pages
 * @param wholeFoliosInEight out of eight calls, how many cover as many pages as a large folio has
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
    /** The most pages that one randomly drawn read or write covers. */
    static final int MAX_ACCESS = 32;

    /** Replaces {@link #MAX_ACCESS} in a program with a large range, where longer accesses would only cost time. */
    private static final int MAX_ACCESS_IF_LARGE = 4;

    /** An address range with more pages than this counts as large. */
    private static final int MAX_SMALL_RANGE = 256;

    /**
     * How strongly a program favours file mappings. Anonymous mappings have the weight 12; see {@link #drawMapWeights}.
     */
    private static final int NO_FILES = 0, FEW_FILES = 2, SOME_FILES = 6, MOSTLY_FILES = 40;

    /** The weight of each value of {@link Arg#MAP}. */
    record MapWeights(int anonymous, int sharedFile, int privateFile, int droppable) {
        private static final MapWeights MOSTLY_PRIVATE_FILE = new MapWeights(1, 1, 12, 0);

        int draw(Dice dice) {
            return dice.weighted(anonymous, sharedFile, privateFile, droppable);
        }
    }

    /**
     * Draws the shape of a program that begins with the calls of {@code start}. The features that {@code start} uses
     * become likely.
     */
    static ProgramShape draw(Program start, Dice dice) {
        // The setup holds the program's settings. setup.has(arg) means that a setting is not at its default.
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
            // With a large range, calls cover a whole folio more often.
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

    /** The most pages that one access of this program uses. */
    int maxAccessPages() {
        return hasLargeRange ? MAX_ACCESS_IF_LARGE : MAX_ACCESS;
    }

    /**
     * Draws the weight of each type of call, indexed by its ordinal. The {@code favoured} types get a high weight, with
     * two exceptions: slow calls, and calls by a KVM guest in a program that has no guest.
     */
    int[] drawCallWeights(Call setup, List<CallType> favoured, Capabilities kernel, Dice dice) {
        // A call's weight can depend on properties of the program, such as whether it uses hugetlb.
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
        int[] weights = CallWeights.draw(dice, conditions);
        for (CallType type : favoured) {
            boolean lacksGuest = type.isByKvmGuest() && !usesGuests;
            if (!lacksGuest && !CallTable.row(type).has(CallRow.Flag.SLOW)) {
                weights[type.ordinal()] = Math.max(weights[type.ordinal()], CallWeights.COMMON);
            }
        }
        return weights;
    }
}
