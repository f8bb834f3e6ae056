package dev.pagetwin.checker.model.manager;

import dev.pagetwin.checker.memory.Devices;
import dev.pagetwin.checker.model.twin.state.ManagerAbstraction;
import dev.pagetwin.impl.manager.Config;
import dev.pagetwin.impl.manager.Manager;
import dev.pagetwin.spec.memory.Memory.Reason;
import dev.pagetwin.spec.memory.Memory.Refused;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Predicate;
import java.util.stream.IntStream;
import org.checkerframework.checker.nullness.qual.Nullable;

/** The pins and the buffers that devices have of one manager, and what it owes them. */
final class DeviceHoldings implements Devices {
    private static final class HeldPin {
        final int pid;
        final int page;
        final int frame;
        boolean isMapped = true;

        HeldPin(int pid, int page, int frame) {
            this.pid = pid;
            this.page = page;
            this.frame = frame;
        }
    }

    private record Buffer(int first, int frames) {
        int end() {
            return first + frames;
        }
    }

    private final Manager manager;
    private final ManagerAbstraction view;
    private final Config config;
    private final int cmaStart;
    private final List<HeldPin> pins = new ArrayList<>();
    private final List<Buffer> buffers = new ArrayList<>();
    private boolean hasPinnedCma;

    DeviceHoldings(Manager manager, Config config) {
        this.manager = manager;
        this.config = config;
        view = new ManagerAbstraction(manager);
        cmaStart = config.frames() - config.cmaFrames();
    }

    /** What a device holds is no leak, so the devices let go once nothing is mapped. */
    void releaseIfNothingIsMapped() {
        if (!view.hasAnyMapping()) {
            releaseAll();
            requireFreeCma();
        }
    }

    /** Frames that still count as pinned are a leak that {@code inUse()} does not count. */
    private void requireFreeCma() {
        if (hasPinnedCma && manager.inUse().orElse(0) == 0) {
            Reason refusal = refusalOf(() -> manager.cmaRelease(manager.cmaAlloc(config.cmaFrames())));
            expect(/* expected= */ null, refusal, "cmaAlloc of all CMA, once nothing is in use");
        }
    }

    boolean isEmpty() {
        return pins.isEmpty() && buffers.isEmpty();
    }

    @Override
    public void act(int pid, int page, int pages, Action action) {
        boolean exists = view.hasAddress(pid, page);
        Predicate<HeldPin> isHere = pin -> pin.pid == pid && pin.page == page;
        boolean isPinned = pins.stream().anyMatch(isHere);
        switch (action) {
            case PIN, PIN_LONG_TERM -> {
                if (!exists || isPinned) {
                    expect(Reason.INVALID, refusalOf(() -> manager.pin(pid, page, /* longTerm= */ false)), "pin");
                } else {
                    pin(pid, page, /* longTerm= */ action == Action.PIN_LONG_TERM);
                }
            }
            case UNPIN -> {
                expect(isPinned ? null : Reason.INVALID, refusalOf(() -> manager.unpin(pid, page)), "unpin");
                pins.removeIf(isHere);
            }
            case CMA_ALLOC -> allocate(pages);
            case CMA_RELEASE -> {
                int first = buffers.isEmpty() ? cmaStart : buffers.getFirst().first;
                expect(
                        buffers.isEmpty() ? Reason.INVALID : null,
                        refusalOf(() -> manager.cmaRelease(first)),
                        "cmaRelease");
                buffers.removeIf(buffer -> buffer.first == first);
            }
        }
        verify();
    }

    private void pin(int pid, int page, boolean longTerm) {
        boolean isWritable = view.isWritable(pid, page);
        boolean mayFail = !isEmpty() || !hasRoomFor(1);
        Reason refusal = refusalOf(() -> manager.pin(pid, page, longTerm));
        if (refusal != Reason.NO_MEMORY || !mayFail) {
            expect(isWritable ? null : Reason.SEGV, refusal, "pin");
        }
        if (refusal == null) {
            int frame = view.frameOf(pid, page);
            require(!longTerm || frame < cmaStart, "a long-term pin has frame " + frame + ", in CMA or tag storage");
            pins.add(new HeldPin(pid, page, frame));
            hasPinnedCma |= frame >= cmaStart && frame < config.frames();
        }
    }

    private void allocate(int frames) {
        boolean mayFail = !isEmpty() || !hasRoomFor(0);
        boolean fits = frames >= 1 && frames <= config.cmaFrames();
        Reason refusal = refusalOf(() -> {
            int first = manager.cmaAlloc(frames);
            Buffer added = new Buffer(first, frames);
            require(first >= cmaStart && added.end() <= config.frames(), "a buffer at frame " + first + " leaves CMA");
            require(
                    buffers.stream().noneMatch(other -> other.first < added.end() && first < other.end()),
                    "a buffer at frame " + first + " overlaps another");
            buffers.add(added);
        });
        if (refusal != Reason.NO_MEMORY || !mayFail || !fits) {
            expect(fits ? null : Reason.INVALID, refusal, "cmaAlloc");
        }
    }

    /** Whether ordinary memory could take every page, and so many new folios. Lent tag storage may need more. */
    private boolean hasRoomFor(int newFolios) {
        long used = IntStream.range(0, config.frames())
                .filter(frame -> !view.isFree(frame))
                .count();
        return config.ratio() == 0 && used + (2L * newFolios << config.folioOrder()) <= cmaStart;
    }

    /** What must hold after every call. */
    void verify() {
        for (HeldPin pin : pins) {
            boolean isInPlace = !pin.isMapped || view.frameOf(pin.pid, pin.page) == pin.frame;
            if (!isInPlace || !view.isPinned(pin.frame)) {
                throw new AssertionError("page " + pin.page + " is pinned, and has left frame " + pin.frame);
            }
        }
        for (Buffer buffer : buffers) {
            for (int frame = buffer.first; frame < buffer.end(); frame++) {
                if (!view.isFree(frame)) {
                    throw new AssertionError("a process has frame " + frame + ", which is a device's");
                }
            }
        }
    }

    /** A pin outlives the mapping of its page. */
    void noteUnmapped(int pid, int page, int pages) {
        for (HeldPin pin : pins) {
            pin.isMapped &= pin.pid != pid || pin.page < page || pin.page - page >= pages;
        }
    }

    void noteExit(int pid) {
        pins.removeIf(pin -> pin.pid == pid);
    }

    void releaseAll() {
        pins.forEach(pin -> manager.unpin(pin.pid, pin.page));
        pins.clear();
        buffers.forEach(buffer -> manager.cmaRelease(buffer.first));
        buffers.clear();
    }

    private static @Nullable Reason refusalOf(Runnable call) {
        try {
            call.run();
            return null;
        } catch (Refused refused) {
            return refused.reason();
        }
    }

    private static void expect(@Nullable Reason expected, @Nullable Reason found, String call) {
        require(found == expected, call + ": expected " + describe(expected) + ", found " + describe(found));
    }

    private static String describe(@Nullable Reason refusal) {
        return refusal == null ? "no refusal" : refusal.name();
    }

    private static void require(boolean condition, String otherwise) {
        if (!condition) {
            throw new AssertionError(otherwise);
        }
    }
}
