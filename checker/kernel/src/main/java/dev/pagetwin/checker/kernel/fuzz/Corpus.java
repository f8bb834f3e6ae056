package dev.pagetwin.checker.kernel.fuzz;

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

    static final int MAX_EXPORTED = 2000;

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

    /** The programs for a later run. The shortest come first, since it may not have the time for all. */
    public List<Program> exported() {
        return Stream.concat(entries.stream().map(Entry::program), imported.stream())
                .distinct()
                .sorted(Comparator.comparing(program -> program.calls().size()))
                .limit(MAX_EXPORTED)
                .toList();
    }
}
