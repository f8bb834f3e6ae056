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
 * For each function of a base kernel, the cheap tests that are known to enter it. The check of a patch looks up the
 * changed functions here, so that it need not search for calls that reach them. {@link IndexBuilder} makes the index.
 *
 * <p>An index depends only on the base and a budget, so it is cached. It may hold programs that come close to bugs of
 * released kernels, so it is kept private.
 *
 * @param programs each a {@link State} whose last move is the call
 * @param passing the saved counterexamples that the base passes, as positions in the list of all counterexamples. Names
 *     are not stored, since they depend on the directory
 * @param rows one for each function that some test enters
 * @param failures the failures of the base, one for each title
 */
public record Index(List<String> programs, int[] passing, List<Row> rows, List<Finding> failures) {

    /**
     * The tests that enter one function.
     *
     * @param programs positions in {@link Index#programs}. The first few together cover all that any of them runs in
     *     the function
     * @param counterexamples positions in {@link Index#passing}: one counterexample for each path through the function
     */
    public record Row(KernelFunction function, int[] programs, int[] counterexamples) {}

    /**
     * Returns the counterexamples that pass on the base, and take no path of their own through the wanted functions.
     *
     * @param names all counterexamples, in the order in which the index got them
     */
    public Set<String> redundantCounterexamples(List<String> names, Predicate<KernelFunction> wanted) {
        List<Row> wantedRows =
                rows.stream().filter(row -> wanted.test(row.function)).toList();
        if (wantedRows.isEmpty()) {
            // A function that no program enters may still have prepared what all programs use.
            return Set.of();
        }
        Set<String> redundant = new HashSet<>();
        for (int position : passing) {
            redundant.add(names.get(position));
        }
        for (Row row : wantedRows) {
            for (int number : row.counterexamples) {
                redundant.remove(names.get(passing[number]));
            }
        }
        return redundant;
    }

    /** Returns the programs that enter the wanted functions, taking one for each function in turn. */
    public List<State> programsEntering(Predicate<KernelFunction> wanted) {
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
