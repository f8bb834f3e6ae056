package dev.pagetwin.checker.twin;

import dev.pagetwin.impl.ControlGroup;
import dev.pagetwin.impl.Geometry;
import dev.pagetwin.impl.Kernel;
import dev.pagetwin.impl.ResultCode;
import dev.pagetwin.impl.TagRegion;
import dev.pagetwin.spec.Bounds;
import dev.pagetwin.spec.state.MmId;
import dev.pagetwin.spec.state.Offset;
import dev.pagetwin.spec.state.Pfn;
import dev.pagetwin.spec.state.SlotId;
import dev.pagetwin.spec.state.SwapDeviceId;
import dev.pagetwin.spec.state.Va;
import dev.pagetwin.spec.tagstorage.Region;
import java.util.List;
import java.util.regex.Pattern;
import org.checkerframework.checker.nullness.qual.Nullable;

/**
 * The part of a larger model kernel that the specification checks. Specification ids are relative to the bases below.
 * The rest of the kernel is called the background.
 *
 * <p>The window covers the last pages of each address space and of the shmem file, so a range that overruns the window
 * also overruns the kernel's limit. Bases are aligned to folios, contpte blocks and tag storage blocks. Kernel-wide
 * queries are limited to the window's {@link ControlGroup}.
 *
 * @param bounds the window's size
 * @param geometry the kernel's size
 * @param mm the first address space
 * @param va the first virtual page in each address space
 * @param frame the first PFN
 * @param device the first swap device
 * @param place the first slot on each swap device
 * @param offset the first page of the shmem file
 */
public record Window(Bounds bounds, Geometry geometry, int mm, int va, int frame, int device, int place, int offset) {
    private static final Pattern ID = Pattern.compile("\\b([spo]|mm )(\\d{1,9})\\b");

    /** A window that covers the whole kernel. */
    public static Window whole(Bounds b) {
        Geometry geometry = new Geometry(
                b.mms(),
                b.vas(),
                b.pages(),
                b.slots(),
                b.granules(),
                b.offsets(),
                b.order(),
                b.devices(),
                Math.max(1, b.cont()),
                regions(b.regions(), 0));
        return new Window(b, geometry, 0, 0, 0, 0, 0, 0);
    }

    static List<TagRegion> regions(List<Region> regions, int frame) {
        return regions.stream()
                .map(r -> new TagRegion(
                        frame + r.memStart(),
                        r.memPages(),
                        frame + r.tagStart(),
                        r.tagPages(),
                        r.blockPages(),
                        r.ratio()))
                .toList();
    }

    /** A copy with this many PTEs per contpte block. */
    public Window withCont(int value) {
        return new Window(bounds.withCont(value), geometry.withCont(value), mm, va, frame, device, place, offset);
    }

    /** Whether the window covers the whole kernel. */
    public boolean isWhole() {
        return geometry.frames() == bounds.pages();
    }

    // ---- specification ids to kernel numbers

    int n(MmId id) {
        return mm + id.index();
    }

    int n(@Nullable Va id) {
        return id == null ? Kernel.NONE : va + id.index();
    }

    int n(@Nullable Pfn id) {
        return id == null ? Kernel.NONE : frame + id.index();
    }

    int n(@Nullable SlotId id) {
        return id == null ? Kernel.NONE : slotIn(id.index());
    }

    int n(SwapDeviceId id) {
        return device + id.index();
    }

    int n(Offset id) {
        return offset + id.index();
    }

    int vaIn(int id) {
        return id < 0 ? id : va + id;
    }

    int frameIn(int id) {
        return frame + id;
    }

    int slotIn(int id) {
        int places = geometry.group().places();
        return (device + id / places) * geometry.slotsPerDevice() + place + id % places;
    }

    // ---- kernel numbers to specification ids

    int mmOut(int number) {
        return out("address space", number - mm, bounds.mms(), number);
    }

    /** Translates a virtual page. Page 0, where a walk of the whole mm starts, maps to the window's first page. */
    int vaOut(int number) {
        return number <= 0 ? number : out("page", number - va, bounds.vas(), number);
    }

    int frameOut(int number) {
        return number < 0 ? number : out("frame", number - frame, bounds.pages(), number);
    }

    int slotOut(int number) {
        if (number < 0) {
            return number;
        }
        int places = geometry.group().places();
        int inDevice = out("slot", number % geometry.slotsPerDevice() - place, places, number);
        return out("slot", (number / geometry.slotsPerDevice() - device) * places + inDevice, bounds.slots(), number);
    }

    int offsetOut(int number) {
        return number < 0 ? number : out("offset", number - offset, bounds.offsets(), number);
    }

    private int out(String what, int id, int count, int number) {
        if ((id < 0 || id >= count) && !isWhole()) {
            throw new IllegalStateException(
                    "the kernel names " + what + " " + number + ", which is outside the checked range");
        }
        return id;
    }

    /** Rewrites kernel numbers in a message as specification ids, if they lie in the window. */
    String words(String text) {
        return ID.matcher(text).replaceAll(found -> {
            String kind = String.valueOf(found.group(1));
            return kind + shown(kind, Integer.parseInt(String.valueOf(found.group(2))));
        });
    }

    private int shown(String kind, int number) {
        try {
            return switch (kind) {
                case "s" -> slotOut(number);
                case "p" -> frameOut(number);
                case "o" -> offsetOut(number);
                default -> mmOut(number);
            };
        } catch (IllegalStateException e) {
            return number;
        }
    }

    /** Boots the kernel and creates the window's first, empty address space. */
    public Kernel enter(Design design) {
        Kernel kernel = design.boot(this);
        if (mm > 0 && kernel.fork.fork(0, mm) != ResultCode.OK) {
            throw new IllegalStateException("the first process cannot fork");
        }
        return kernel;
    }
}
