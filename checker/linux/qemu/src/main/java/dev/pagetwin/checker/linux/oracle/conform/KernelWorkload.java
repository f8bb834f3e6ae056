package dev.pagetwin.checker.linux.oracle.conform;

import dev.pagetwin.checker.linux.common.host.Section;
import dev.pagetwin.checker.litmus.plan.CallPlans;
import dev.pagetwin.checker.litmus.plan.FolioSizes;
import dev.pagetwin.checker.litmus.syscall.Arg;
import dev.pagetwin.checker.litmus.syscall.Call;
import dev.pagetwin.checker.litmus.syscall.CallType;
import dev.pagetwin.checker.litmus.syscall.Program;
import dev.pagetwin.spec.Bounds;
import dev.pagetwin.spec.Profile;
import dev.pagetwin.spec.state.MmId;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.TreeSet;
import java.util.stream.IntStream;
import java.util.stream.Stream;

/**
 * A workload of {@link Conformance}. The model would be too slow with the 512 pages of a THP, so a folio larger than a
 * contpte block has two pages in it.
 *
 * @param start the setup and the first calls. Addresses and lengths count pages of the model
 * @param depth the most calls in a row after the start
 * @param allowsEveryPolicy if false, the model chooses as Linux usually does
 * @param recordsArrows false for the nightly workloads, and for those of {@link LitmusWorkloads}
 */
public record KernelWorkload(
        String name, Program start, List<Call> calls, int depth, boolean allowsEveryPolicy, boolean recordsArrows) {
    private static final int CONT_ORDER = 4;

    private static final int MTE_TAGS = 16;

    /** In a workload of at most this many pages, each page is compared. */
    private static final int FEW_PAGES = 4;

    public static List<KernelWorkload> standard() {
        return Section.read(KernelWorkload.class, "workloads.txt").stream()
                .map(KernelWorkload::parse)
                .toList();
    }

    private static KernelWorkload parse(Section section) {
        Program start = Program.parse(String.join(";", section.values("start")));
        String[] calls = String.join(";", section.values("calls")).split(";");
        int depth = Integer.parseInt(section.values("depth").get(0));
        boolean allowsEveryPolicy = !section.values("policy").contains("usual");
        boolean recordsArrows = !section.values("runs").contains("nightly");
        return new KernelWorkload(
                section.heading(),
                start,
                Stream.of(calls).map(Call::parse).toList(),
                depth,
                allowsEveryPolicy,
                recordsArrows);
    }

    private List<Call> allCalls() {
        return start.followedBy(calls).calls();
    }

    /** Whether {@code MLOCK_ONFAULT} is set, for each kind of mlock that the workload makes. */
    List<Boolean> lockOnFaultValues() {
        return allCalls().stream()
                .filter(call -> call.type() == CallType.MLOCK)
                .map(call -> !call.has(Arg.POPULATE))
                .distinct()
                .toList();
    }

    /** The number of processes in the model: the parent, and at least one child. */
    int processes() {
        // The parent is process 0, and the first child is process 1.
        int highestChild = 1;
        for (Call call : allCalls()) {
            highestChild = Math.max(highestChild, call.get(Arg.CHILD));
        }
        return 1 + highestChild;
    }

    int pagesPerProcess() {
        return start.setup().get(Arg.PAGES);
    }

    List<Integer> comparedPages() {
        if (pagesPerProcess() <= FEW_PAGES) {
            return IntStream.range(0, pagesPerProcess()).boxed().toList();
        }
        Set<Integer> ends = new TreeSet<>();
        for (Call call : allCalls()) {
            // VA is the start of a call's range, and TO is a second address, such as the target of mremap.
            for (Arg address : List.of(Arg.VA, Arg.TO)) {
                if (call.type().takes(address)) {
                    ends.addAll(List.of(call.get(address), call.get(address) + call.len() - 1));
                }
            }
        }
        return List.copyOf(ends);
    }

    /** The names of the compared pages of all processes, such as {@code A0} for page 0 of process A. */
    List<String> addresses() {
        List<String> addresses = new ArrayList<>();
        for (MmId mm : MmId.first(processes())) {
            comparedPages().forEach(page -> addresses.add(mm.symbol() + page));
        }
        return addresses;
    }

    int realPagesPerModelPage() {
        return realPagesPerModelPage(start.setup());
    }

    static int realPagesPerModelPage(Call setup) {
        int order = setup.get(Arg.ORDER);
        // A folio above the contpte size has two pages in the model, so each stands for half of its 2^order pages.
        return order > CONT_ORDER ? 1 << (order - 1) : 1;
    }

    CallPlans plans() {
        boolean hasPmdSize = start.setup().get(Arg.ORDER) == Bounds.MAX_ORDER;
        FolioSizes sizes = new FolioSizes(bounds().order(), /* hasSmallerOrders= */ false, hasPmdSize);
        // A page of the model has a single granule.
        return new CallPlans(sizes, /* shownGranules= */ List.of(0));
    }

    boolean hasAsynchronousSwap() {
        return start.setup().is(Arg.SWAP, "loop");
    }

    /**
     * The model never runs out of frames or slots. Its slot cache is off, since freed slots show in no page's state.
     */
    Bounds bounds() {
        Profile.Device device = hasAsynchronousSwap() ? Profile.Device.ASYNC : Profile.Device.SYNC;
        Profile profile = new Profile(Profile.SaveAt.WRITEBACK, /* slotCache= */ false, device);
        // A scaled-down folio has two pages, and so order 1.
        int order = realPagesPerModelPage() > 1 ? 1 : start.setup().get(Arg.ORDER);
        int mappedPages = start.calls().stream()
                .filter(call -> call.type() == CallType.MMAP)
                .mapToInt(Call::len)
                .sum();
        // Generous: a copy of every mapped page for each process, and two copies to spare.
        int slots = (processes() + 2) * Math.max(2, mappedPages);
        int frames = 2 * slots;
        int granules = 1;
        // Only a call with the argument MAP can map the program's shmem file.
        boolean mayMapFile = start.followedBy(calls).uses(Arg.MAP);
        int filePages = mayMapFile ? Math.min(pagesPerProcess(), CallPlans.MAX_FILE_PAGES) : 0;
        // With 0, the model has no contpte.
        int ptesPerContBlock = order == CONT_ORDER ? 1 << CONT_ORDER : 0;
        return new Bounds(
                        processes(),
                        pagesPerProcess(),
                        frames,
                        slots,
                        granules,
                        MTE_TAGS,
                        CallPlans.DATA_VALUES,
                        profile)
                .withOffsets(filePages)
                .withOrder(order)
                .withCont(ptesPerContBlock);
    }
}
