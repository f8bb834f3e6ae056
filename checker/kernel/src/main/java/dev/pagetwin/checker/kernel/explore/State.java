package dev.pagetwin.checker.kernel.explore;

import dev.pagetwin.checker.host.Digest;
import dev.pagetwin.checker.kernel.calls.CallRow;
import dev.pagetwin.checker.kernel.calls.CallTable;
import dev.pagetwin.checker.kernel.observe.PageState;
import dev.pagetwin.spec.syscall.Call;
import dev.pagetwin.spec.syscall.Memory;
import dev.pagetwin.spec.syscall.Program;
import dev.pagetwin.spec.syscall.Range;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Stream;

/**
 * A state of a kernel, by a shortest program that reaches it.
 *
 * @param path the root's calls, and those of the search
 * @param depth how many of them the search has made
 * @param pages as observed after them
 * @param key equal for programs that count as one state. That is an abstraction: the kernel knows more than it shows.
 */
public record State(Root root, Program path, int depth, List<PageState> pages, String key) {
    /** A digest of the observed pages, their VMAs in the specification, and the calls whose effect no page shows. */
    static String key(Root root, Program path, Memory memory, List<PageState> pages) {
        List<Object> parts = new ArrayList<>(List.of(root.name(), Root.alive(memory)));
        for (int mm : Root.alive(memory)) {
            for (Range window : root.windowsOf(memory, mm)) {
                Root.samples(window).forEach(page -> parts.add(memory.vma(mm, page.va())));
            }
        }
        for (PageState page : pages) {
            parts.add(List.of(page.abstracted(), page.mapcount(), page.resident(), page.node()));
        }
        path.calls().stream()
                .filter(call -> CallTable.row(call.type()).has(CallRow.Flag.UNOBSERVABLE))
                .map(Call::toString)
                .distinct()
                .sorted()
                .forEach(parts::add);
        return Digest.of(parts.toString());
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
