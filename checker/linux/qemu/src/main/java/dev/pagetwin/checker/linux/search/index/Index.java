package dev.pagetwin.checker.linux.search.index;

import dev.pagetwin.checker.linux.oracle.KernelFunction;
import dev.pagetwin.checker.linux.oracle.finding.Finding;
import dev.pagetwin.checker.linux.search.state.State;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.function.Predicate;
import java.util.stream.IntStream;

/**
 * For each function of the base, the cheap tests that enter it. An index depends only on the base, the saved
 * counterexamples and its budget. It may point to bugs of released kernels, so it must not be published.
 *
 * @param programs each the text of a {@link State}, such as {@code folio=pmd; fork}, whose last call enters the
 *     function
 * @param passing the counterexamples that pass on the base, as positions, since a name depends on its directory
 * @param failures the base's bugs, one for each title
 */
public record Index(List<String> programs, int[] passing, List<Row> rows, List<Finding> failures) {

    /**
     * @param programs positions in {@link Index#programs}, first those that add to the function's coverage
     * @param counterexamples positions in {@link Index#passing}, one for each path through the function
     */
    public record Row(KernelFunction function, int[] programs, int[] counterexamples) {}

    /**
     * A counterexample is redundant if it passes on the base, and takes no path of its own through these functions.
     *
     * @param names in the same order as when the index was built
     */
    public Set<String> redundantCounterexamples(List<String> names, Predicate<KernelFunction> wanted) {
        List<Row> wantedRows =
                rows.stream().filter(row -> wanted.test(row.function)).toList();
        if (wantedRows.isEmpty()) {
            // No test enters the wanted functions. They may have run earlier, as at boot, and then affect all tests.
            return Set.of();
        }
        Set<String> redundant = new HashSet<>();
        for (int position : passing) {
            redundant.add(names.get(position));
        }
        for (Row row : wantedRows) {
            for (int positionInPassing : row.counterexamples) {
                redundant.remove(names.get(passing[positionInPassing]));
            }
        }
        return redundant;
    }

    /** Returns the programs that enter the wanted functions: the first of each function, then the second, and so on. */
    public List<State> transitionsEntering(Predicate<KernelFunction> wanted) {
        List<List<Integer>> found = rows.stream()
                .filter(row -> wanted.test(row.function))
                .map(row -> IntStream.of(row.programs).boxed().toList())
                .toList();
        return interleave(found).stream()
                .distinct()
                .map(programs::get)
                .map(State::parse)
                .toList();
    }

    static <T> List<T> interleave(List<List<T>> lists) {
        int longest = lists.stream().mapToInt(List::size).max().orElse(0);
        List<T> interleaved = new ArrayList<>();
        for (int i = 0; i < longest; i++) {
            for (List<T> list : lists) {
                if (i < list.size()) {
                    interleaved.add(list.get(i));
                }
            }
        }
        return interleaved;
    }
}
