package dev.pagetwin.checker.linux.guest.observe;

import dev.pagetwin.checker.common.result.Output;
import dev.pagetwin.checker.linux.guest.vm.GuestState;
import dev.pagetwin.checker.linux.guest.vm.Trace;
import dev.pagetwin.checker.litmus.syscall.Call;
import dev.pagetwin.checker.litmus.syscall.Program;
import java.util.Map;
import java.util.Set;
import java.util.SortedSet;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.stream.Stream;

/**
 * The states of a test program's pages, in a form that can be compared between a patched kernel and the <em>base</em>,
 * the same kernel without the patch. Each page has a set of <em>facts</em>, short texts that each state one property,
 * such as {@code PTE write yes} or {@code swap entry exclusive}. Frame and slot numbers are left out, since they differ
 * between kernels.
 *
 * @param visible the facts that a process can read, for example in pagemap. The key is the process and the page
 * @param internal the facts that pagetwin's QEMU plugin reads from the kernel's memory after a call that reports on
 *     pages. The key is the number of the call, the process and the address. A call has no entries if the kernel was
 *     still busy after it
 */
public record ComparablePages(Map<String, Set<String>> visible, Map<String, Set<String>> internal) {
    /**
     * Collects the facts from the trace of one run. Only {@code observe} calls report on pages. The first {@code after}
     * calls of the program are skipped.
     */
    public static ComparablePages of(Program program, Trace trace, int after) {
        ComparablePages facts = new ComparablePages(new TreeMap<>(), new TreeMap<>());
        for (int number = after + 1; number <= program.calls().size(); number++) {
            for (PageState page : PageState.of(program, trace, number)) {
                facts.visible.put(page.mm() + " " + page.page(), page.comparableLines());
            }
            // The plugin's snapshot of the kernel after this call.
            GuestState state = trace.states().get(number);
            if (state != null && reportsPages(program.calls().get(number - 1))) {
                facts.addInternal(number, state);
            }
        }
        return facts;
    }

    private static boolean reportsPages(Call call) {
        return !PageReports.pagesReportedBy(call).isEmpty();
    }

    private void addInternal(int callNumber, GuestState state) {
        for (GuestState.Mapping mapping : state.mappings()) {
            internal.put(callNumber + " " + mapping.process() + " " + mapping.address(), factsOf(mapping, state));
        }
    }

    /**
     * The internal facts of one PTE. A present page has the flags of its page frame. If the page is swapped out or in
     * the swap cache, the facts also include the state of its swap slot.
     */
    private static Set<String> factsOf(GuestState.Mapping mapping, GuestState state) {
        Set<String> facts = new TreeSet<>();
        // For a present page this is NO_SLOT, until the loop below replaces it with the frame's entry in the swap
        // cache.
        long swapEntry = mapping.slot();
        if (mapping.exclusive()) {
            facts.add("swap entry exclusive");
        }
        for (GuestState.Frame frame : state.frames()) {
            if (mapping.slot() == GuestState.NO_SLOT && frame.pfn() == mapping.pfn()) {
                Stream.of(GuestState.Flag.values())
                        .filter(frame::is)
                        .forEach(flag -> facts.add("page " + Output.lowerCaseName(flag)));
                swapEntry = frame.slot();
            }
        }
        for (GuestState.Slot slot : state.slots()) {
            if (slot.entry() == swapEntry) {
                facts.add("swap count " + slot.count());
                facts.add(slot.savedTags() ? "saved tags" : "no saved tags");
            }
        }
        return facts;
    }

    /** These facts without those that only the plugin can read. */
    public ComparablePages visibleOnly() {
        return new ComparablePages(visible, Map.of());
    }

    /**
     * Compares these facts, from the patched kernel, with those of the base. Returns {@code +fact} if a page has a fact
     * only on the patched kernel, and {@code -fact} if only on the base. A page that either side lacks is skipped.
     */
    public SortedSet<String> differencesFrom(ComparablePages base) {
        SortedSet<String> differences = new TreeSet<>();
        addDifferences(visible, base.visible, differences);
        addDifferences(internal, base.internal, differences);
        return differences;
    }

    private static void addDifferences(
            Map<String, Set<String>> patched, Map<String, Set<String>> unpatched, Set<String> differences) {
        patched.forEach((place, now) -> {
            // A page that the base lacks is compared with itself, and so adds nothing.
            Set<String> was = unpatched.getOrDefault(place, now);
            now.stream().filter(fact -> !was.contains(fact)).forEach(fact -> differences.add("+" + fact));
            was.stream().filter(fact -> !now.contains(fact)).forEach(fact -> differences.add("-" + fact));
        });
    }

    /** The facts that any of the pages has. */
    public SortedSet<String> ofAnyPage() {
        SortedSet<String> facts = new TreeSet<>();
        visible.values().forEach(facts::addAll);
        internal.values().forEach(facts::addAll);
        return facts;
    }
}
