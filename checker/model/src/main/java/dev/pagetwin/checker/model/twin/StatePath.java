package dev.pagetwin.checker.model.twin;

import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import org.apiguardian.api.API;
import org.checkerframework.checker.nullness.qual.Nullable;

/**
 * The place of a {@link Difference}: the way from the top of the state down to one field. The path that is printed as
 * {@code mm A / pte v0 / dirty} has three parts, of which the first two select an entry of a map.
 *
 * <p>What is no part of the state has a path of one part, such as {@link #RESULT}.
 *
 * @param parts the parts, outermost first; at least one
 */
@API(status = API.Status.EXPERIMENTAL, since = "4.0")
public record StatePath(List<Part> parts) {
    /** The result of a step. */
    static final StatePath RESULT = named("result");

    /** The exception that a step has thrown. */
    static final StatePath EXCEPTION = named("exception");

    /** The label of the saved tags that a design has leaked. */
    static final String LEAKED_TAGS = "leaked tag storage";

    /** The label of what is still allocated after teardown. The steps of the teardown may follow it. */
    static final String MEMORY_IN_USE = "memory in use";

    private static final String SEPARATOR = " / ";

    /** A part with a key, as a file has it: a label, and a process, a symbol such as {@code v0} or a number. */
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
    }

    /** A path of one part without a key. */
    static StatePath named(String label) {
        return new StatePath(List.of(new Part(label, "")));
    }

    /** Reads a path in the form that a counterexample file has, which is that of {@link #toString}. */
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

    /** This path below a further part. */
    StatePath below(String label) {
        List<Part> longer = new ArrayList<>(parts);
        longer.add(0, new Part(label, ""));
        return new StatePath(longer);
    }

    /** The outermost part. */
    public Part first() {
        return parts.get(0);
    }

    /** The innermost part, which is the field that differs. */
    public Part last() {
        return parts.get(parts.size() - 1);
    }

    /** The letter of the process if the path leads into an address space, else null. */
    public @Nullable String process() {
        return startsAt("mm") ? first().key() : null;
    }

    /** Whether the path leads into a swap slot. */
    public boolean isInSlot() {
        return startsAt("slot");
    }

    /** Whether the path is that of a field of a page frame, such as its {@code tags}. */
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

    /** Whether the path is that of something that is never freed. */
    public boolean isLeak() {
        return first().label().equals(LEAKED_TAGS) || first().label().startsWith(MEMORY_IN_USE);
    }

    /** The {@link ObjectSymbols} of the pages, addresses and slots along the path, outermost first. */
    public Set<String> symbols() {
        // The label of a stalled call names pages too, so the keys alone are not enough.
        return ObjectSymbols.in(toString());
    }

    /** Whether a process, page, address or slot with this symbol lies on the path. */
    public boolean mentions(String symbol) {
        // The label of a stalled call names its process and page.
        return parts.stream()
                .anyMatch(part -> part.key().equals(symbol)
                        || List.of(part.label().split(" ")).contains(symbol));
    }

    /** The path with {@code n} for each number, which is the same whichever page or slot shows a failure. */
    public String withoutNumbers() {
        return toString().replaceAll("[0-9]+", "n");
    }

    /** Two paths are equal if a file records them alike. */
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
        return parts.stream().map(Part::toString).collect(Collectors.joining(SEPARATOR));
    }
}
