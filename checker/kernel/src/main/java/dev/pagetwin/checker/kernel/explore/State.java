package dev.pagetwin.checker.kernel.explore;

import dev.pagetwin.checker.kernel.calls.CallRow;
import dev.pagetwin.checker.kernel.calls.CallTable;
import dev.pagetwin.checker.kernel.observe.PageState;
import dev.pagetwin.spec.syscall.Call;
import dev.pagetwin.spec.syscall.Memory;
import dev.pagetwin.spec.syscall.Program;
import dev.pagetwin.spec.syscall.Range;
import dev.pagetwin.spec.syscall.Vma;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.checkerframework.checker.nullness.qual.Nullable;

/**
 * A state of a kernel, by a shortest program that reaches it.
 *
 * @param path the root's calls, and those of the search
 * @param depth how many of them the search has made
 * @param pages as observed after them
 * @param tested the events so far on the kernel under test
 * @param base those on its base; both are null unless the two were compared
 */
public record State(
        Root root,
        Program path,
        int depth,
        List<PageState> pages,
        @Nullable Events tested,
        @Nullable Events base) {
    /** Page faults, and pages read from or written to swap, as {@code /proc/vmstat} counts them. */
    public record Events(long faults, long swapIo) {}

    /**
     * Programs with equal keys count as one state. That is an abstraction: the kernel knows more than it shows.
     *
     * @param vmas of the observed pages, as the specification has them
     * @param unobservable the calls whose effect no page shows
     */
    record Key(String root, List<Integer> processes, List<PageState> pages, List<Vma> vmas, Set<Call> unobservable) {
        static Key of(Root root, Program path, Memory memory, List<PageState> pages) {
            List<Vma> vmas = new ArrayList<>();
            for (int mm : Root.alive(memory)) {
                for (Range window : root.windowsOf(memory, mm)) {
                    Root.samples(window).forEach(page -> vmas.add(memory.vma(mm, page.va())));
                }
            }
            return new Key(
                    root.name(),
                    Root.alive(memory),
                    pages.stream().map(PageState::abstracted).toList(),
                    vmas,
                    path.calls().stream()
                            .filter(call -> CallTable.row(call.type()).has(CallRow.Flag.UNOBSERVABLE))
                            .collect(Collectors.toSet()));
        }
    }

    /** The path and further calls. */
    public Program then(List<Call> calls) {
        return new Program(
                path.setup(),
                Stream.concat(path.calls().stream(), calls.stream()).toList());
    }

    /** The calls that the search has made. */
    public List<Call> steps() {
        return path.calls()
                .subList(path.calls().size() - Math.max(0, depth), path.calls().size());
    }
}
