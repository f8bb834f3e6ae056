package dev.pagetwin.checker.linux.search.litmus;

import dev.pagetwin.checker.common.stop.Unsupported;
import dev.pagetwin.checker.linux.guest.observe.ObservedPage;
import dev.pagetwin.checker.linux.guest.vm.GuestState;
import dev.pagetwin.checker.linux.guest.vm.Layout;
import dev.pagetwin.checker.linux.guest.vm.Vm;
import dev.pagetwin.checker.linux.oracle.Outcome;
import dev.pagetwin.checker.linux.oracle.Runner;
import dev.pagetwin.checker.linux.oracle.conform.GuestPages;
import dev.pagetwin.checker.linux.oracle.conform.StockLayout;
import dev.pagetwin.checker.litmus.RunOutcome;
import dev.pagetwin.checker.litmus.syscall.Arg;
import dev.pagetwin.checker.litmus.syscall.Call;
import dev.pagetwin.checker.litmus.syscall.CallType;
import dev.pagetwin.checker.model.script.page.AbstractPage;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.function.Function;

/**
 * Finds the swap count and the saved MTE tags of the swap slots of observed pages, for {@link PageProbes}. User space
 * cannot see these, so pagetwin's QEMU plugin reads them from the kernel's memory.
 *
 * @param factsByPage returns the mutable facts of a page: the value of each fact by its name
 */
record SlotProbe(ProbeRuns runs, Function<ObservedPage, Map<String, String>> factsByPage) {
    /**
     * A sleep that lets kernel threads such as kswapd finish. The plugin reads nothing while any of them is runnable.
     */
    private static final Call AWAIT_DAEMONS = Call.parse("sleep wait=200000");

    /**
     * Sets the facts about swap slots. A page that cannot have a slot gets no saved tags and a swap count of 0. For a
     * page with a slot the plugin is asked, if it can read this kernel's slots. Other pages stay unknown.
     */
    void readSlots(List<ObservedPage> pages) {
        List<ObservedPage> withSlot = new ArrayList<>();
        for (ObservedPage page : pages) {
            boolean hasSlot = page.hasSwapEntry() || page.state().has("swapcache");
            // A negative order means that the kernel has no pagemap and kpageflags, so nothing is known of the page.
            boolean isUnknown = page.order() < 0;
            boolean mayHaveSlot = hasSlot || isUnknown || mayBeSwappedShmem(page);
            factsOf(page).put(RunOutcome.SAVED_TAGS, mayHaveSlot ? RunOutcome.UNKNOWN : RunOutcome.NO);
            factsOf(page).put(RunOutcome.SWAP_COUNT, mayHaveSlot ? RunOutcome.UNKNOWN : "0");
            if (hasSlot) {
                withSlot.add(page);
            }
        }
        // Arg.CPUS asks for a second CPU. The plugin then reads nothing, since that CPU could change the memory.
        if (withSlot.isEmpty() || runs.program().setup().has(Arg.CPUS)) {
            return;
        }
        readSlotsInSuitableVm(withSlot);
    }

    /** Reads the slots in a VM whose plugin can read the kernel's state. Does nothing if this kernel has no such VM. */
    private void readSlotsInSuitableVm(List<ObservedPage> withSlot) {
        Runner usualRunner = runs.worker().tested().runner();
        // Get an image of the same kernel for VMs in which the plugin reads the kernel's state. The plugin must know
        // the layout of the kernel's structures; if the image has no layout, it is taken from the kernel's BTF.
        Vm.Image image = usualRunner.image().readingState(() -> readLayoutFromBtf(usualRunner));
        if (!image.reads(Layout.Part.SWAP_SLOTS)) {
            return;
        }
        // If the usual VM already reads the kernel's state, it is used. Otherwise a second VM is booted.
        if (image == usualRunner.image()) {
            readSlotsWithPlugin(withSlot, usualRunner);
        } else {
            try (Runner reading = new Runner(image)) {
                readSlotsWithPlugin(withSlot, reading);
            }
        }
    }

    /**
     * Returns the layout of the kernel's structures, as found in its BTF and symbols, or {@link Layout#NONE} if that
     * fails. The image caches the result.
     */
    private static Layout readLayoutFromBtf(Runner runner) {
        try {
            return runner.image().remembered(Layout.class, () -> StockLayout.read(runner));
        } catch (Unsupported e) {
            // The facts then stay unknown, and the report says so.
            return Layout.NONE;
        }
    }

    /**
     * Observes each page again on a VM whose plugin reads the swap slots. If the plugin has read nothing, the run is
     * repeated with a sleep first.
     */
    private void readSlotsWithPlugin(List<ObservedPage> pages, Runner runner) {
        List<Call> probes =
                new ArrayList<>(pages.stream().map(ProbeRuns::observe).toList());
        Outcome outcome = runs.run(runner, probes);
        // The trace has the plugin's readings by the number of the call.
        int firstProbeNumber = runs.observeNumber();
        if (!outcome.trace().states().containsKey(firstProbeNumber)) {
            probes.add(0, AWAIT_DAEMONS.with(Arg.MM, pages.get(0).state().mm()));
            outcome = runs.run(runner, probes);
            firstProbeNumber++;
        }
        List<ObservedPage> reobserved = runs.pagesOf(outcome);
        for (int i = 0; i < reobserved.size(); i++) {
            ObservedPage page = reobserved.get(i);
            GuestState state = outcome.trace().states().get(firstProbeNumber + i);
            if (state == null) {
                continue;
            }
            // Find the page in the plugin's reading. The descriptor is the raw value of the page's PTE.
            AbstractPage found = GuestPages.find(
                    state, page.state(), page.descriptor(), runner.vm().pageSize());
            if (found != null && ProbeRuns.isUnchangedInRerun(pages.get(i), page)) {
                Map<String, String> pageFacts = factsOf(pages.get(i));
                pageFacts.put(RunOutcome.SWAP_COUNT, Integer.toString(found.swapCount()));
                if (runner.image().reads(Layout.Part.SAVED_TAGS)) {
                    pageFacts.put(
                            RunOutcome.SAVED_TAGS,
                            found.has(AbstractPage.Flag.SAVED_TAGS) ? RunOutcome.YES : RunOutcome.NO);
                }
            }
        }
    }

    /**
     * Whether a page may be a swapped-out page of shmem. Its swap entry is then in the page cache, where the plugin
     * does not look.
     */
    private boolean mayBeSwappedShmem(ObservedPage page) {
        // The program's file is shmem unless the setup asks for a file on a disk or for hugetlb.
        boolean fileIsShmem =
                !runs.program().setup().has(Arg.FILE) && !runs.program().setup().has(Arg.HUGETLB);
        boolean inPageCache = page.state().has("resident")
                && RunOutcome.NO.equals(factsOf(page).get("swapcache"));
        return fileIsShmem && page.mayBeOnlyInFile() && !inPageCache && mayHaveReclaimedFile();
    }

    /**
     * Whether the file's pages may have been reclaimed before the observation. That is possible if:
     *
     * <ul>
     *   <li>the program has a memory limit; or
     *   <li>it asks for a larger guest, as it does for hibernation; or
     *   <li>after its first use of the file, it makes a call such as reclaim, whose effect a process cannot see.
     * </ul>
     */
    private boolean mayHaveReclaimedFile() {
        // An "invisible" call leaves all data and VMAs as they are. That includes the calls that reclaim pages.
        return runs.program().uses(Arg.LIMIT)
                || runs.program().uses(Arg.RAM)
                || runs.program().firstCalls(runs.observeNumber()).calls().stream()
                        .dropWhile(call -> !SettingEffects.usesFile(call))
                        .anyMatch(call -> call.type().isInvisibleToProcess() && call.type() != CallType.OBSERVE);
    }

    private Map<String, String> factsOf(ObservedPage page) {
        return factsByPage.apply(page);
    }
}
