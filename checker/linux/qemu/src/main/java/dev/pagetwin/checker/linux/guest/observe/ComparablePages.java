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
 * Page facts, such as {@code PTE write yes}, without frame and slot numbers, which differ between kernels.
 *
 * @param visible what a process can read, by process and page
 * @param internal what the QEMU plugin reads, by call, process and address; none if the kernel was still busy
 */
public record ComparablePages(Map<String, Set<String>> visible, Map<String, Set<String>> internal) {
    /** Skips the first {@code after} calls. */
    public static ComparablePages of(Program program, Trace trace, int after) {
        ComparablePages facts = new ComparablePages(new TreeMap<>(), new TreeMap<>());
        for (int number = after + 1; number <= program.calls().size(); number++) {
            for (PageState page : PageState.of(program, trace, number)) {
                facts.visible.put(page.mm() + " " + page.page(), page.comparableLines());
            }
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

    public ComparablePages visibleOnly() {
        return new ComparablePages(visible, Map.of());
    }

    /**
     * {@code +fact} if only the patched kernel has it, {@code -fact} if only the base. Skips pages that either lacks.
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

    public SortedSet<String> ofAnyPage() {
        SortedSet<String> facts = new TreeSet<>();
        visible.values().forEach(facts::addAll);
        internal.values().forEach(facts::addAll);
        return facts;
    }
}
