package dev.pagetwin.checker.linux.search;

import dev.pagetwin.checker.linux.guest.vm.Code;
import dev.pagetwin.checker.linux.guest.vm.Trace;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.IntStream;
import java.util.stream.Stream;

/**
 * How a call or a race has met the patch.
 *
 * @param path a hash of the changed instructions that ran, of their branches, and of the same in the base; 0 if none
 *     ran
 * @param context a hash of the instructions of the changed functions that ran; 0 if none did
 * @param sites a number for each run of changed instructions and each outcome of a changed branch
 * @param differs whether the base has another result or other page states
 */
public record Reach(int path, int context, List<Integer> sites, boolean differs) {
    public static final Reach NONE = new Reach(0, 0, List.of(), /* differs= */ false);

    public static Reach of(Patch patch, Code executed, List<Trace.Branch> branches) {
        List<Integer> sites = sites(executed.within(patch.changed()), branches).toList();
        return new Reach(hash(sites), executed.within(patch.functions()).path(), sites, /* differs= */ false);
    }

    /**
     * Adds the base's path through its old code, as negative sites. A patch that deletes a condition has no branch to
     * tell apart the cases that it now treats alike, but the base has.
     */
    Reach withBase(Code old, List<Trace.Branch> branches, boolean baseDiffers) {
        List<Integer> ofBoth = new ArrayList<>(sites);
        sites(old, branches).forEach(site -> ofBoth.add(~site));
        return new Reach(hash(ofBoth), context, ofBoth, baseDiffers);
    }

    /**
     * Each instruction has three site numbers: for a bound of the code that ran, a branch not taken, and a branch
     * taken.
     */
    private static Stream<Integer> sites(Code changed, List<Trace.Branch> branches) {
        return Stream.concat(
                        IntStream.of(changed.bounds()).mapToObj(bound -> 3 * bound),
                        branches.stream().map(branch -> 3 * branch.instruction() + (branch.taken() ? 2 : 1)))
                .distinct()
                .sorted();
    }

    /** The hash is 0 only if there is no site. */
    private static int hash(List<Integer> sites) {
        return sites.isEmpty() ? 0 : sites.hashCode() << 1 | 1;
    }
}
