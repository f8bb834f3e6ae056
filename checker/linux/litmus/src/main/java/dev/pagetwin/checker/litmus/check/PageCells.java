package dev.pagetwin.checker.litmus.check;

import dev.pagetwin.checker.litmus.RunOutcome;
import java.util.ArrayList;
import java.util.List;

/**
 * Describes one observed page in three cells, such as "writable, dirty", "anon, tagged" and "-" for its PTE, its
 * physical page and its swap slot. {@code call} is the index of the {@code observe}, and {@code page} an index in its
 * range.
 */
record PageCells(RunOutcome outcome, int call, int page) {
    private static final String UNKNOWN = "?";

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

    private void addFlag(List<String> words, String fact, String word) {
        if (isYes(fact) || isUnknown(fact)) {
            words.add(isYes(fact) ? word : word + UNKNOWN);
        }
    }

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
        return values.get(page % values.size());
    }
}
