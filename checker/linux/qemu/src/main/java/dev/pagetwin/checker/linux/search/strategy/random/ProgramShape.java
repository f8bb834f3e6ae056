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
 * The random choices that hold for the whole of one program of the {@link ProgramGenerator}. Drawing them once makes
 * programs differ from each other more than independent draws for each call would. In {@code dice.of}, a value that is
 * listed twice is twice as likely.
 *
 * @param hasLargeRange whether the addresses that the program uses are enough for PMD mappings
 * @param wide whether a mapping at the end of those addresses goes on for 4 GiB; see {@link Arg#WIDE}
 * @param mapsFile whether the program maps its file
 * @param mapWeights how often an mmap is anonymous, shared, private or droppable
 * @param usesGuests whether KVM guests access the pages
 * @param taggedInFour out of four mappings, how many have {@code PROT_MTE}
 * @param storesFewValues whether the program stores few different values, so that KSM can merge its pages
 * @param wholeFoliosInEight out of eight ranges, how many have the size of a folio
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
    /** The most pages that one access uses. */
    static final int MAX_ACCESS = 32;

    /** The limit in a large range, where longer accesses would only cost time. */
    private static final int MAX_ACCESS_IF_LARGE = 4;

    /** A program with more pages than this has a {@link #hasLargeRange}. */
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
     * Draws the shape of a program. The program continues {@code start}, so the features that {@code start} uses become
     * likely.
     */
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
        if (setup.has(Arg.ORDER)) {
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
        if (start.setup().has(Arg.LOW)) {
            return false;
        }
        return dice.oneIn(start.setup().has(Arg.HUGETLB) ? 4 : 10);
    }

    private static int drawFileWeight(Program start, Dice dice) {
        if (start.setup().has(Arg.FILE)) {
            return MOSTLY_FILES;
        }
        if (start.uses(Arg.MAP)) {
            return SOME_FILES;
        }
        return dice.of(NO_FILES, NO_FILES, NO_FILES, FEW_FILES, SOME_FILES, MOSTLY_FILES, MOSTLY_FILES);
    }

    private static MapWeights drawMapWeights(Call setup, int fileWeight, Dice dice) {
        if (setup.is(Arg.FILE, "text")) {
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
     * Draws the weight of each type of call, indexed by its ordinal. The {@code favoured} types get a high weight. Slow
     * calls never do, and calls by a KVM guest only if the program has a guest.
     */
    int[] drawCallWeights(Call setup, List<CallType> favoured, Capabilities kernel, Dice dice) {
        Set<Condition> conditions = Condition.of(setup, kernel.pmdOrder(), mapsFile, storesFewValues, wide);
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
