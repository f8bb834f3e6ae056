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
 * For each function of a kernel, the cheap tests that are known to enter it. The index is built on the <em>base</em>,
 * the kernel without the patch. To test a patch, pagetwin looks up the changed functions here, so that it need not
 * search for calls that reach them. A test is a generated program or a saved counterexample. {@link IndexBuilder} makes
 * the index.
 *
 * <p>An index depends only on the base, the saved counterexamples and its budget, so it is cached. Its programs may
 * point to bugs of released kernels, so it must not be published.
 *
 * @param programs the generated programs, each as the text of a {@link State}, such as {@code folio=pmd; fork}. The
 *     last call is the one that enters the function, unless the program only builds its state
 * @param passing the saved counterexamples that pass on the base, as positions in the list of all counterexamples.
 *     Their names are not stored, since a name depends on the directory that the file is in
 * @param rows one for each function that some test enters
 * @param failures the bugs that the base has already. Of several failures with the same title, only the first is kept
 */
public record Index(List<String> programs, int[] passing, List<Row> rows, List<Finding> failures) {

    /**
     * The tests that enter one function.
     *
     * @param programs positions in {@link Index#programs}. The programs that add to the coverage of the function come
     *     first
     * @param counterexamples positions in {@link Index#passing}. For each path through the function, this has the first
     *     counterexample that took it
     */
    public record Row(KernelFunction function, int[] programs, int[] counterexamples) {}

    /**
     * Returns the names of the counterexamples that need no replay after a change to the wanted functions. A
     * counterexample is redundant if it passes on the base, and if no row of a wanted function lists it. It then either
     * does not enter these functions, or only takes paths that other counterexamples take too.
     *
     * @param names the names of all counterexamples, in the same order as when the index was built
     */
    public Set<String> redundantCounterexamples(List<String> names, Predicate<KernelFunction> wanted) {
        List<Row> wantedRows =
                rows.stream().filter(row -> wanted.test(row.function)).toList();
        if (wantedRows.isEmpty()) {
            // No test enters the wanted functions. They may have run earlier, for example at boot, and then affect all
            // tests. So no counterexample is redundant.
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

    /** Returns the first element of each list, then the second of each, and so on. */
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
