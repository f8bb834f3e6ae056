package dev.pagetwin.checker.linux.triage.timeline;

import dev.pagetwin.checker.linux.guest.observe.ObservedPage;
import dev.pagetwin.checker.linux.guest.observe.PageReports;
import dev.pagetwin.checker.linux.guest.observe.PageState;
import dev.pagetwin.checker.linux.guest.vm.GuestException;
import dev.pagetwin.checker.linux.guest.vm.GuestState;
import dev.pagetwin.checker.linux.guest.vm.Trace;
import dev.pagetwin.checker.linux.oracle.conform.GuestPages;
import dev.pagetwin.checker.litmus.syscall.Arg;
import dev.pagetwin.checker.litmus.syscall.Call;
import dev.pagetwin.checker.litmus.syscall.Program;
import dev.pagetwin.checker.model.script.page.PageSummary;
import org.checkerframework.checker.nullness.qual.Nullable;

/**
 * What the guest reports of one page, and what the QEMU plugin has read from the kernel's memory.
 *
 * @param flags from pagemap, kpageflags and the hardware PTE
 * @param pfnOrSwapEntry from pagemap: the PFN of a present page, or else the swap entry
 * @param pluginState null if the plugin has read nothing, or missed this page
 */
record ProbedPage(
        PageState flags,
        long pfnOrSwapEntry,
        String folioOrder,
        PageSummary modelPage,
        @Nullable GuestState pluginState) {
    /** In pagemap, a swap entry has its type in the low bits, and its offset above them. */
    private static final int SWAP_TYPE_BITS = 5;

    /** Swap types below this count as devices. Markers, migration entries and hwpoison entries have higher types. */
    private static final int FIRST_NON_DEVICE_TYPE = 16;

    /** The call {@code callNumber}, counted from 1, must be an {@code observe view=each} of just this page. */
    static ProbedPage of(Program program, Trace trace, int callNumber, int pageSize) {
        Call call = program.calls().get(callNumber - 1);
        // The guest reports a descriptor, a raw page table entry, for each base page. But if the program uses hugetlb,
        // call.va() counts huge pages, and must be converted to base pages.
        int hugePageOrder = program.setup().get(Arg.HUGETLB); // 0 without hugetlb
        int basePage = call.va() << hugePageOrder;
        long[] descriptors = trace.pageTables(callNumber);
        if (trace.pageStates(callNumber) == null || descriptors == null || basePage >= descriptors.length) {
            throw new GuestException("the guest did not report page " + call.va());
        }
        // The call covers a single page, hence get(0) here and below.
        PageState flags = PageState.of(program, trace, callNumber).get(0);
        long descriptor = descriptors[basePage];
        GuestState stateAtCall = trace.states().get(callNumber);
        PageSummary fromPlugin = stateAtCall == null ? null : GuestPages.find(stateAtCall, flags, descriptor, pageSize);
        String folioOrder = ObservedPage.of(program, trace, callNumber).get(0).mappedOrder();
        long pfnOrSwapEntry = PageReports.frameOrSwapEntry(trace, callNumber);
        PageSummary modelPage = fromPlugin == null ? GuestPages.fromProcfs(flags, descriptor) : fromPlugin;
        GuestState pluginState = fromPlugin == null ? null : stateAtCall;
        return new ProbedPage(flags, pfnOrSwapEntry, folioOrder, modelPage, pluginState);
    }

    /** Whether a load would find the page as it is, without a fault that brings it in. */
    boolean isReadable() {
        return flags.has("valid") && flags.has("user");
    }

    boolean wasFoundByPlugin() {
        return pluginState != null;
    }

    GuestState.@Nullable Frame pluginFrame() {
        if (pluginState == null) {
            return null;
        }
        return pluginState.frames().stream()
                .filter(frame -> frame.pfn() == pfnOrSwapEntry)
                .findFirst()
                .orElse(null);
    }

    /** A migration entry, for example, has the same format, but names no slot. */
    boolean isSwapEntry() {
        return flags.has("swapped") && swapType() < FIRST_NON_DEVICE_TYPE;
    }

    /** The slot that a swap entry names, as {@code type:offset}. */
    String swapSlot() {
        long swapOffset = pfnOrSwapEntry >> SWAP_TYPE_BITS;
        return swapType() + ":" + swapOffset;
    }

    private long swapType() {
        return pfnOrSwapEntry % (1 << SWAP_TYPE_BITS);
    }

    String modelKindOfPte() {
        // A PageSummary's words begin with the kind of PTE, and then the kind of folio.
        return modelPage.words().get(0);
    }

    String modelKindOfFolio() {
        return modelPage.words().get(1);
    }
}
