package dev.pagetwin.checker.litmus.check;

import dev.pagetwin.checker.litmus.RunOutcome;
import java.util.ArrayList;
import java.util.List;

/**
 * Describes the state of one page in three table cells: its PTE, its physical page and its swap slot. For example, the
 * cells may be "writable, dirty", "anon, tagged" and "-". A question mark stands for an unknown value.
 *
 * <p>{@link EndState} prints the table. The state comes from the {@code observe} call of a litmus test, which reports
 * <em>facts</em>: named values, such as {@code present=yes}.
 *
 * @param outcome the facts of all calls of one run
 * @param call the index of the {@code observe} call in the outcome
 * @param page the index of the page among the pages that the call observes
 */
record PageCells(RunOutcome outcome, int call, int page) {
    private static final String UNKNOWN = "?";

    /** The PTE, the page and the swap slot. */
    List<String> cells() {
        return List.of(pte(), physicalPage(), slot());
    }

    private String pte() {
        if (isUnknown("present")) {
            return UNKNOWN;
        }
        if (!isYes("present")) {
            return isYes("swapped") ? "swap entry" : "none";
        }
        List<String> words = new ArrayList<>(List.of(permission()));
        // On arm64, the hardware marks a writable PTE as dirty by clearing its read-only bit.
        boolean isDirtyByHardware = isYes("write") && value("read-only").equals(RunOutcome.NO);
        if (isYes("sw-dirty") || isDirtyByHardware) {
            words.add("dirty");
        } else if (isUnknown("sw-dirty")) {
            words.add("dirty" + UNKNOWN);
        }
        addFlag(words, "cont", "contpte");
        addFlag(words, "block", "PMD");
        return String.join(", ", words);
    }

    /** The access that a present PTE permits, or just "present" if that is unknown. */
    private String permission() {
        if (isUnknown("write")) {
            return "present";
        }
        // On arm64, a PROT_NONE PTE is present to Linux, but invalid to the hardware.
        if (!isYes("valid")) {
            return "PROT_NONE";
        }
        return isYes("write") ? "writable" : "read-only";
    }

    private String physicalPage() {
        if (!isYes("resident")) {
            return isUnknown("resident") ? UNKNOWN : RunOutcome.NOTHING;
        }
        if (isYes("zero")) {
            return "zero page";
        }
        List<String> words = new ArrayList<>(List.of(backing()));
        addNumber(words, RunOutcome.ORDER, /* usual= */ "0");
        addFlag(words, "dirty", "PG_dirty");
        addFlag(words, "mte-tagged", "tagged");
        // Print the mapcount only if it is more than 1, or unknown.
        if (!value("mapcount").equals("0")) {
            addNumber(words, "mapcount", /* usual= */ "1");
        }
        addNumber(words, "node", /* usual= */ "0");
        return String.join(", ", words);
    }

    private String backing() {
        // MADV_FREE clears PG_swapbacked.
        if (value("swapbacked").equals(RunOutcome.NO)) {
            return "lazyfree";
        }
        if (isYes("swapcache")) {
            return "swap cache";
        }
        if (isUnknown("anon")) {
            return "resident";
        }
        return isYes("anon") ? "anon" : "shmem";
    }

    private String slot() {
        List<String> words = new ArrayList<>();
        addNumber(words, RunOutcome.SWAP_COUNT, /* usual= */ "0");
        addFlag(words, RunOutcome.SAVED_TAGS, "saved tags");
        return words.isEmpty() ? RunOutcome.NOTHING : String.join(", ", words);
    }

    /** Adds {@code word} if the fact is true, and {@code word?} if it is unknown. */
    private void addFlag(List<String> words, String fact, String word) {
        if (isYes(fact) || isUnknown(fact)) {
            words.add(isYes(fact) ? word : word + UNKNOWN);
        }
    }

    /** Adds {@code fact=value}, unless the value is the usual one. */
    private void addNumber(List<String> words, String fact, String usual) {
        if (!value(fact).equals(usual)) {
            words.add(fact + "=" + (isUnknown(fact) ? UNKNOWN : value(fact)));
        }
    }

    private boolean isYes(String fact) {
        return value(fact).equals(RunOutcome.YES);
    }

    private boolean isUnknown(String fact) {
        return value(fact).equals(RunOutcome.UNKNOWN);
    }

    private String value(String fact) {
        List<String> values = outcome.values(call, fact);
        // The list has a value for each page, or a single value for all pages. In that case, the index is always 0.
        return values.get(page % values.size());
    }
}
