package dev.pagetwin.spec.state;

import java.util.List;
import org.apiguardian.api.API;

/** A swap device: the type in a swap entry. The lower the number, the higher its priority. */
@API(status = API.Status.EXPERIMENTAL, since = "2.1")
public record SwapDeviceId(int index) implements Id {
    /** Linux's {@code MAX_SWAPFILES}. */
    private static final int MAX = 29;

    private static final Universe<SwapDeviceId> ALL = new Universe<>(MAX, SwapDeviceId::new);

    /** The swap device with the highest priority. */
    public static final SwapDeviceId FIRST = of(0);

    /** The id with this number. */
    public static SwapDeviceId of(int index) {
        return ALL.of(index);
    }

    /** The first {@code count} ids, in order. */
    public static List<SwapDeviceId> first(int count) {
        return ALL.first(count);
    }

    @Override
    public String toString() {
        return String.valueOf(index);
    }
}
