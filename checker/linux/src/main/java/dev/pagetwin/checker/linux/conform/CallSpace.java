package dev.pagetwin.checker.linux.conform;

import dev.pagetwin.spec.Bounds;
import dev.pagetwin.spec.Profile;
import dev.pagetwin.spec.plan.CallPlans;
import dev.pagetwin.spec.plan.FolioSizes;
import dev.pagetwin.spec.syscall.Arg;
import dev.pagetwin.spec.syscall.Call;
import dev.pagetwin.spec.syscall.Program;
import java.util.List;
import java.util.stream.Stream;

/**
 * A start, and the calls that are made in every order after it. {@code spaces.txt} has them.
 *
 * @param start the setup and the first calls. Addresses and lengths count pages of the model
 * @param depth the most calls after the start
 */
public record CallSpace(String name, Program start, List<Call> calls, int depth) {
    /** The parent and one child. */
    static final int PROCESSES = 2;

    /** The spaces of {@code spaces.txt}, in its order. */
    public static List<CallSpace> standard() {
        return Section.read("spaces.txt").stream().map(CallSpace::parse).toList();
    }

    private static CallSpace parse(Section section) {
        Program start = Program.parse(String.join(";", section.values("start")));
        String[] calls = String.join(";", section.values("calls")).split(";");
        int depth = Integer.parseInt(section.values("depth").get(0));
        return new CallSpace(
                section.heading(), start, Stream.of(calls).map(Call::parse).toList(), depth);
    }

    /** The virtual pages of each process in the model; an even number. */
    int pages() {
        return start.setup().get(Arg.PAGES);
    }

    /** Whether large folios have the size of a PMD mapping. */
    boolean pmd() {
        return start.setup().get(Arg.ORDER) == Bounds.MAX_ORDER;
    }

    /** The real pages that one page of the model stands for. A THP has two pages in the model. */
    int scale() {
        return pmd() ? 1 << Bounds.MAX_ORDER - 1 : 1;
    }

    CallPlans plans() {
        return new CallPlans(new FolioSizes(bounds().order(), /* smaller= */ false, pmd()), List.of(0));
    }

    boolean asynchronous() {
        return start.setup().is(Arg.SWAP, "loop");
    }

    /** A model that does not run out of frames or slots. A freed slot belongs to no page, so the slot cache is off. */
    Bounds bounds() {
        Profile.Device device = asynchronous() ? Profile.Device.ASYNC : Profile.Device.SYNC;
        Profile profile = new Profile(Profile.SaveAt.WRITEBACK, /* slotCache= */ false, device);
        int ample = 2 * PROCESSES * pages();
        return new Bounds(PROCESSES, pages(), 2 * ample, ample, 1, 2, 2, profile)
                .withOffsets(pages())
                .withOrder(pmd() ? 1 : start.setup().get(Arg.ORDER));
    }
}
