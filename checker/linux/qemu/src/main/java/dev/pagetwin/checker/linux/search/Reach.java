package dev.pagetwin.checker.linux.search;

import dev.pagetwin.checker.linux.guest.vm.Code;
import dev.pagetwin.checker.linux.guest.vm.Trace;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.IntStream;
import java.util.stream.Stream;

/**
 * Which part of the patch a call or a race has run. A site is the start or end of a stretch of changed instructions
 * that ran, or the outcome of a changed branch.
 *
 * @param path a hash of the sites; 0 if there is none
 * @param context a hash of the instructions of the changed functions that ran; 0 if none did
 * @param sites the sites of the patched kernel, followed by those of the base, which are negative
 * @param differs whether the pages or result differ on the base. A full comparison leaves this false, and fills
 *     {@link Transition#differences}
 */
public record Reach(int path, int context, List<Integer> sites, boolean differs) {
    public static final Reach NONE = new Reach(0, 0, List.of(), /* differs= */ false);

    private static final int SITES_PER_INSTRUCTION = 3;
    private static final int NOT_TAKEN = 1;
    private static final int TAKEN = 2;

    public static Reach of(Patch patch, Code executed, List<Trace.Branch> branches) {
        List<Integer> sites = sites(executed.within(patch.changed()), branches).toList();
        return new Reach(hash(sites), executed.within(patch.functions()).pathHash(), sites, /* differs= */ false);
    }

    boolean ranChangedCode() {
        return path != NONE.path;
    }

    boolean enteredChangedFunction() {
        return context != NONE.context;
    }

    /**
     * Adds the base's path as negative sites. A patch that deletes a condition has no branch to tell apart the cases
     * that it treats alike, but the base has.
     */
    public Reach withBase(Code old, List<Trace.Branch> branches, boolean baseDiffers) {
        List<Integer> ofBoth = new ArrayList<>(sites);
        sites(old, branches).forEach(site -> ofBoth.add(~site));
        return new Reach(hash(ofBoth), context, ofBoth, baseDiffers);
    }

    /**
     * Each instruction has three site numbers: for a bound of the code that ran, a branch not taken, and a branch
     * taken.
     */
    private static Stream<Integer> sites(Code changed, List<Trace.Branch> branches) {
        Stream<Integer> boundSites = IntStream.of(changed.bounds()).mapToObj(bound -> SITES_PER_INSTRUCTION * bound);
        Stream<Integer> branchSites = branches.stream()
                .map(branch -> SITES_PER_INSTRUCTION * branch.instruction() + (branch.taken() ? TAKEN : NOT_TAKEN));
        return Stream.concat(boundSites, branchSites).distinct().sorted();
    }

    /** The hash is 0 only if there is no site. */
    private static int hash(List<Integer> sites) {
        return sites.isEmpty() ? 0 : sites.hashCode() << 1 | 1;
    }
}
