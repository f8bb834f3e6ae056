package dev.pagetwin.checker.model.twin;

import dev.pagetwin.checker.model.twin.text.ObjectSymbols;
import dev.pagetwin.spec.state.Id;
import dev.pagetwin.spec.state.MmId;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Collections;
import java.util.HashSet;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Set;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.apiguardian.api.API;
import org.checkerframework.checker.nullness.qual.Nullable;

/**
 * Names the field in which the specification and the implementation have a {@link Difference}. For example, the path
 * {@code mm A / pte v0 / dirty} has three parts: process A, its PTE for the virtual page v0, and the dirty bit of that
 * PTE. Short names such as A, v0, p0 (a page frame), s0 (a swap slot) and o0 (a file offset) are called
 * <em>symbols</em>.
 *
 * <p>A difference outside the state, as in the {@link #RESULT} of a step, has a path of a single part.
 *
 * @param parts the parts, outermost first; at least one
 * @param symbols the symbols of the pages, addresses and slots along the path, outermost first
 * @param processes the letters of the processes along the path
 * @param isLeak whether the path names a leak: saved tags or memory that is never freed
 */
@API(status = API.Status.EXPERIMENTAL, since = "4.0")
public record StatePath(List<Part> parts, Set<String> symbols, Set<String> processes, boolean isLeak) {
    static final StatePath RESULT = named("result");

    /** The state before the first step, in which one of the design's invariants is false. */
    public static final StatePath AT_BOOT = named("invariant at boot");

    static final StatePath EXCEPTION = named("exception");

    /** The label for tags that were saved for swap, and are never freed. */
    static final String LEAKED_TAGS = "leaked tag storage";

    /** The steps that led there may be appended, as in "memory in use after munmap". */
    static final String MEMORY_IN_USE = "memory in use";

    private static final String SEPARATOR = " / ";

    /** Matches a part such as {@code pte v0} or {@code swap count of s1}. Group 1 is the label, and group 2 the key. */
    private static final Pattern LABEL_AND_KEY = Pattern.compile("([a-z][a-zA-Z ]*) ([A-Z]|[opsv]?[0-9]+)");

    /**
     * A field, or an entry of a map.
     *
     * @param label the name of the field, or the noun for an entry, such as {@code pte}
     * @param key the symbol of the entry, such as {@code v0}; empty for a field
     */
    public record Part(String label, String key) {
        @Override
        public String toString() {
            return key.isEmpty() ? label : label + " " + key;
        }
    }

    public StatePath {
        parts = List.copyOf(parts);
        symbols = Collections.unmodifiableSet(new LinkedHashSet<>(symbols));
        processes = Set.copyOf(processes);
    }

    /** A path as a counterexample file has it. The file keeps only the text, so the rest is read from that. */
    public StatePath(List<Part> parts) {
        this(parts, ObjectSymbols.in(textOf(parts)), readProcesses(parts), readsAsLeak(parts.get(0)));
    }

    static StatePath of(List<Part> parts, Collection<? extends Id> objects, boolean isLeak) {
        Set<String> processes = new HashSet<>();
        for (Id object : objects) {
            if (object instanceof MmId) {
                processes.add(object.symbol());
            }
        }
        return new StatePath(parts, ObjectSymbols.ofValue(objects), processes, isLeak);
    }

    static StatePath named(String label) {
        return ofPhrase(label, /* objects= */ List.of(), /* isLeak= */ false);
    }

    static StatePath ofPhrase(String phrase, List<Id> objects, boolean isLeak) {
        return of(List.of(new Part(phrase, "")), objects, isLeak);
    }

    static StatePath read(String text) {
        List<Part> parts = new ArrayList<>();
        for (String part : text.split(SEPARATOR, -1)) {
            Matcher entry = LABEL_AND_KEY.matcher(part);
            parts.add(
                    entry.matches()
                            ? new Part(String.valueOf(entry.group(1)), String.valueOf(entry.group(2)))
                            : new Part(part, ""));
        }
        return new StatePath(parts);
    }

    private static Set<String> readProcesses(List<Part> parts) {
        // A process is normally a key. But the label for work that cannot finish is a phrase, such as "A forking".
        return parts.stream()
                .flatMap(part -> Stream.of(part.toString().split(" ")))
                .filter(word -> word.matches("[A-Z]"))
                .collect(Collectors.toSet());
    }

    private static boolean readsAsLeak(Part first) {
        return first.label().equals(LEAKED_TAGS) || first.label().startsWith(MEMORY_IN_USE);
    }

    /** The result names no leak. */
    StatePath prefixedWith(String label) {
        List<Part> longer = new ArrayList<>(parts);
        longer.add(0, new Part(label, ""));
        return new StatePath(longer, symbols, processes, /* isLeak= */ false);
    }

    /** Returns a path of one part that prints as {@code text}, and concerns the same objects as this path. */
    @API(status = API.Status.INTERNAL)
    public StatePath printedAs(String text) {
        return new StatePath(List.of(new Part(text, "")), symbols, processes, isLeak);
    }

    /** The outermost part. */
    public Part first() {
        return parts.get(0);
    }

    /** The innermost part, which is the field that differs. */
    public Part last() {
        return parts.getLast();
    }

    /** The letter of the process if the path leads into an address space, else null. */
    public @Nullable String process() {
        return startsAt("mm") ? first().key() : null;
    }

    /** Whether the path leads into a swap slot. */
    public boolean isInSlot() {
        return startsAt("slot");
    }

    /** Whether the path names a field of a page frame, such as its {@code tags}. */
    public boolean isFieldOfPage(String field) {
        return parts.size() == 2 && startsAt("page") && endsAt(field);
    }

    /** Whether the path ends at a field of this name. */
    public boolean endsAt(String field) {
        return last().equals(new Part(field, ""));
    }

    private boolean startsAt(String label) {
        return first().label().equals(label) && !first().key().isEmpty();
    }

    /** Whether a process, page, address or slot with this symbol lies on the path. */
    public boolean mentions(String symbol) {
        return symbols.contains(symbol) || processes.contains(symbol);
    }

    /**
     * The path with each number replaced by {@code n}, as in {@code page pn / tags}. The same bug then has the same
     * path, whichever page or slot shows it.
     */
    public String withoutNumbers() {
        return toString().replaceAll("[0-9]+", "n");
    }

    /**
     * Two paths are equal if their texts are equal. A counterexample file keeps only the text, so a path that is read
     * back need not have its labels and keys split as in the original.
     */
    @Override
    public boolean equals(@Nullable Object other) {
        return other instanceof StatePath path && toString().equals(path.toString());
    }

    @Override
    public int hashCode() {
        return toString().hashCode();
    }

    @Override
    public String toString() {
        return textOf(parts);
    }

    private static String textOf(List<Part> parts) {
        return parts.stream().map(Part::toString).collect(Collectors.joining(SEPARATOR));
    }
}
