package dev.pagetwin.checker.twin;

import dev.pagetwin.spec.invariant.Invariants;
import dev.pagetwin.spec.monitor.Monitors;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.stream.Stream;
import org.checkerframework.checker.nullness.qual.Nullable;

/** The catalogue of oracle checks: comparisons by state field, invariants and hardware event monitors. */
public final class OracleChecks {
    /** The group name for all comparisons. */
    public static final String COMPARISONS = "comparisons";

    /** The group name for all invariants and monitors. */
    public static final String PROPERTIES = "properties";

    /** The check of return values. */
    static final String RESULTS = "results";

    /** The check for state changes between steps. */
    static final String BETWEEN = "between-steps";

    /** The implementation's internal consistency check. */
    static final String REPRESENTATION = "representation";

    /** The check for exceptions. */
    static final String CRASH = "crash";

    static final String BETWEEN_STEPS = "between steps / ";

    private static final List<Comparison> COMPARED = List.of(
            new Comparison(RESULTS, "the return value of each step", "result"),
            new Comparison(BETWEEN, "the state does not change between steps"),
            new Comparison("rejections", "a rejected operation has no side effects", "internal state"),
            new Comparison("outside", "no writes outside the memory under test", "the background"),
            new Comparison("address-spaces", "which address spaces exist", "mm"),
            new Comparison("vmas", "VMA attributes", "mm / vma"),
            new Comparison("ptes", "a PTE's type and its page or swap slot", "mm / pte"),
            new Comparison("pte-rights", "PTE permissions", "mm / pte / prot", "mm / pte / readable"),
            new Comparison("pte-tagged", "whether a PTE has the tagged memory type", "mm / pte / tagged"),
            new Comparison("pte-dirty", "whether a PTE is dirty", "mm / pte / dirty"),
            new Comparison("pte-age", "whether a PTE is young", "mm / pte / age"),
            new Comparison("pte-waits", "whether a PTE waits for tag storage", "mm / pte / needsTagStorage"),
            new Comparison("pte-exclusive", "whether a swap entry's page was exclusive", "mm / pte / exclusive"),
            new Comparison("pmds", "PMD mappings", "mm / pmd"),
            new Comparison("calls", "the system call or page fault in progress", "mm / call"),
            new Comparison("pins", "which pages are pinned", "mm / pins"),
            new Comparison("file", "the shmem file's page cache", "file"),
            new Comparison("folios", "which frames are allocated, and as folios of what size", "folio"),
            new Comparison("folio-lock", "which path has locked a folio", "folio / lock"),
            new Comparison("folio-destination", "where a folio migrates to", "folio / destination"),
            new Comparison("folio-dirty", "whether a folio is dirty", "folio / dirty"),
            new Comparison("folio-writeback", "whether a folio is under writeback", "folio / writeback"),
            new Comparison("folio-slot", "a folio's swap cache slot", "folio / slot"),
            new Comparison("folio-lazy-free", "whether a folio is marked by MADV_FREE", "folio / lazyFree"),
            new Comparison("folio-ksm", "whether a folio is a KSM page", "folio / ksm"),
            new Comparison("page-data", "the data of a frame", "page"),
            new Comparison("page-tags", "the tags of a frame", "page / tags"),
            new Comparison("page-tag-state", "PG_mte_tagged and PG_mte_lock", "page / tagState"),
            new Comparison("page-exclusive", "PG_anon_exclusive", "page / exclusive"),
            new Comparison("page-reserved", "whether tag storage is reserved for a frame", "page / reserved"),
            new Comparison("slots", "the state of a swap slot", "slot"),
            new Comparison("slot-data", "the data that swap-in would return", "slot / content"),
            new Comparison(
                    "slot-tags",
                    "the tags that swap-in would return",
                    "slot / content / tags",
                    "slot / content / tagState"),
            new Comparison("swap-devices", "the state of a swap device", "swap device"),
            new Comparison("references", "a folio's refcount", "refcount of"),
            new Comparison("mappings", "a page's mapcount", "mapcount of"),
            new Comparison("users", "a slot's swap count", "swap count of"),
            new Comparison("storage-users", "a tag storage block's user count", "user count of block"),
            new Comparison("leaked-tags", "saved tags without an owner", "leaked tag storage"),
            new Comparison(REPRESENTATION, "the kernel's representation is consistent", "representation"),
            new Comparison(CRASH, "the kernel does not throw", "exception"));

    /** All checks: comparisons, then invariants and monitors in catalogue order. */
    public static final List<OracleCheck> ALL = Stream.of(
                    COMPARED.stream().map(c -> new OracleCheck(c.name(), OracleCheck.Kind.COMPARISON, c.sentence())),
                    Invariants.ALL.stream()
                            .map(i -> new OracleCheck(i.name(), OracleCheck.Kind.INVARIANT, i.sentence())),
                    Monitors.ALL.stream().map(m -> new OracleCheck(m.name(), OracleCheck.Kind.MONITOR, m.sentence())))
            .flatMap(parts -> parts)
            .toList();

    private static final Map<String, String> FIELDS = fields();

    /** The labels that can precede an id in a path segment, longest first. */
    private static final List<String> WORDS = TreeDiff.ONE.values().stream()
            .sorted(Comparator.comparing(String::length).reversed().thenComparing(Comparator.naturalOrder()))
            .toList();

    /** A comparison and the fields that it covers, including nested fields that no other comparison lists. */
    private record Comparison(String name, String sentence, List<String> fields) {
        Comparison(String name, String sentence, String... fields) {
            this(name, sentence, List.of(fields));
        }
    }

    private OracleChecks() {}

    /** The check with this name, or null. */
    public static @Nullable OracleCheck named(String name) {
        return ALL.stream().filter(part -> part.name().equals(name)).findFirst().orElse(null);
    }

    /** Expands a check name, or a group name such as {@code invariants}, to check names. */
    public static List<String> expandName(String word) {
        return ALL.stream()
                .filter(part -> part.name().equals(word)
                        || (ValueText.text(part.kind()) + "s").equals(word)
                        || (part.isProperty() && word.equals(PROPERTIES)))
                .map(OracleCheck::name)
                .toList();
    }

    /** The names of the checks that would each have detected this divergence alone. */
    public static Set<String> detecting(Divergence divergence) {
        Set<String> names = new LinkedHashSet<>();
        divergence.differences().forEach(difference -> names.add(of(difference.path())));
        names.addAll(divergence.broken());
        return names;
    }

    /** The name of the comparison that finds differences at a path. */
    static String of(String path) {
        String from = path.startsWith(BETWEEN_STEPS) ? path.substring(BETWEEN_STEPS.length()) : path;
        List<String> fields = new ArrayList<>();
        for (String segment : from.split(" / ")) {
            fields.add(field(segment));
        }
        for (int length = fields.size(); length > 0; length--) {
            String part = FIELDS.get(String.join(" / ", fields.subList(0, length)));
            if (part != null) {
                return part;
            }
        }
        throw new IllegalStateException("no part of the oracle compares " + path);
    }

    /** A segment without its id. */
    private static String field(String segment) {
        if (FIELDS.containsKey(segment)) {
            return segment;
        }
        for (String word : WORDS) {
            if (segment.startsWith(word + " ")) {
                return word;
            }
        }
        int space = segment.indexOf(' ');
        return space < 0 ? segment : segment.substring(0, space);
    }

    private static Map<String, String> fields() {
        Map<String, String> fields = new LinkedHashMap<>();
        COMPARED.forEach(comparison -> comparison.fields().forEach(field -> fields.put(field, comparison.name())));
        return fields;
    }
}
