package dev.pagetwin.checker.kernel.search;

import dev.pagetwin.checker.kernel.oracle.Outcome;
import dev.pagetwin.spec.syscall.Program;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.stream.Stream;

/**
 * The programs that reached new kernel code.
 *
 * @param entries those that did so on this kernel
 * @param imported those of earlier runs, perhaps on other kernels, that have not run here yet
 */
public record Corpus(List<Entry> entries, List<Program> imported) {
    public static final Corpus EMPTY = new Corpus(List.of(), List.of());

    static final int MAX_EXPORTED = 1000;

    /** Code that ran more often than this is found again without help. */
    private static final int RARE = 10;

    /**
     * A program whose last step was the first to run some instructions.
     *
     * @param instructions a few of those
     * @param attention grows when another program runs them too, and with the work spent on this one
     * @param trimmed whether the calls that it does not need have been looked for
     */
    public record Entry(Program program, List<Integer> instructions, int attention, boolean trimmed) {
        boolean reachedBy(Outcome outcome) {
            for (int instruction : instructions) {
                if (!outcome.trace().coverage().get(instruction)) {
                    return false;
                }
            }
            return true;
        }

        Entry attended(int more) {
            return new Entry(program, instructions, attention + more, trimmed);
        }
    }

    /** One of {@code shares} disjoint parts. */
    Corpus share(int index, int shares) {
        return new Corpus(deal(entries, index, shares), deal(imported, index, shares));
    }

    private static <T> List<T> deal(List<T> all, int index, int shares) {
        List<T> hand = new ArrayList<>();
        for (int i = index; i < all.size(); i += shares) {
            hand.add(all.get(i));
        }
        return hand;
    }

    Corpus plus(Corpus other) {
        return new Corpus(
                Stream.concat(entries.stream(), other.entries.stream()).toList(),
                Stream.concat(imported.stream(), other.imported.stream()).toList());
    }

    private static boolean continues(Program longer, Program start) {
        int size = start.calls().size();
        return longer.calls().size() > size
                && longer.setup().equals(start.setup())
                && longer.calls().subList(0, size).equals(start.calls());
    }

    /** The programs for a later run. The shortest come first, since it may not have the time for all. */
    public List<Program> exported() {
        List<Program> rare = entries.stream()
                .filter(entry -> entry.trimmed() || entry.attention() <= RARE)
                .map(Entry::program)
                .toList();
        Stream<Program> longest =
                rare.stream().filter(program -> rare.stream().noneMatch(other -> continues(other, program)));
        return Stream.concat(longest, imported.stream())
                .distinct()
                .sorted(Comparator.comparing(program -> program.calls().size()))
                .limit(MAX_EXPORTED)
                .toList();
    }
}
