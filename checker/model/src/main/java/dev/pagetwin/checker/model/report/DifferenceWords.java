package dev.pagetwin.checker.model.report;

import dev.pagetwin.checker.model.harm.Harm;
import dev.pagetwin.checker.model.twin.Difference;
import dev.pagetwin.checker.model.twin.StatePath.Part;
import java.util.List;
import java.util.Map;
import java.util.Set;

/** Puts a difference of states as a plain sentence. {@link Difference#words} cannot change: baselines hold it. */
final class DifferenceWords {
    private static final String NONE = "none";

    private static final Map<String, String> NOUNS = Map.of(
            "pte", "PTE",
            "vma", "VMA",
            "pmd", "PMD mapping",
            "pins", "pin",
            "call", "call in progress",
            "prot", "protection",
            "age", "access flag",
            "tagState", "tag state",
            "slot", "swap slot",
            "page", "page frame");

    /** For the flags whose names are no adjectives. */
    private static final Map<String, String> ADJECTIVES = Map.of(
            "mte", "tagged",
            "needsTagStorage", "waiting for tag storage",
            "reserved", "backed by tag storage",
            "lazyFree", "lazyfree",
            "ksm", "merged by KSM",
            "wipeOnFork", "wiped in a child",
            "dontCopy", "left out of a child",
            "writeback", "under writeback",
            "clearing", "clearing tags",
            "write", "for writing");

    private DifferenceWords() {}

    /** A sentence such as "the protection of the PTE of process A at v0 is rw, but must be ro". */
    static String of(Difference difference) {
        List<Part> parts = difference.place().parts();
        List<Part> owner = parts.subList(0, parts.size() - 1);
        Part last = parts.getLast();
        String found = difference.impl();
        String expected = difference.spec();
        if (difference.place().isLeak()) {
            return Harm.LeakedTags.PREFIX + found;
        }
        if (!owner.isEmpty() && Set.of("yes", "no").contains(expected)) {
            String adjective = ADJECTIVES.getOrDefault(last.label(), last.label());
            return nameOf(owner)
                    + (expected.equals("yes")
                            ? " is not " + adjective + ", but must be"
                            : " is " + adjective + ", but must not be");
        }
        if (!last.key().isEmpty() && (found.equals(NONE) || expected.equals(NONE))) {
            return nameOf(parts) + (found.equals(NONE) ? " is missing" : " exists, but must not");
        }
        String verb = last.label().contains("tags") ? " are " : " is ";
        return nameOf(parts) + verb + found + ", but must be " + expected;
    }

    private static String nameOf(List<Part> parts) {
        Part last = parts.getLast();
        if (parts.size() == 1) {
            return switch (last.label()) {
                case "mm" -> "process " + last.key();
                case "file" -> "the shared file";
                default -> (last.key().isEmpty() || last.label().contains(" of") ? "the " : "") + last;
            };
        }
        String noun = NOUNS.getOrDefault(last.label(), last.label());
        String at = last.key().isEmpty() ? "" : " at " + last.key();
        String owner = nameOf(parts.subList(0, parts.size() - 1));
        return "the " + (noun.equals("offset") && !at.isEmpty() ? "entry" : noun) + " of " + owner + at;
    }
}
