package dev.pagetwin.checker.linux.guest.vm;

import dev.pagetwin.spec.monitor.Descriptor;
import dev.pagetwin.spec.monitor.Exemption;
import dev.pagetwin.spec.monitor.MmuChecks;
import dev.pagetwin.spec.monitor.MmuEvent;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.stream.IntStream;
import org.checkerframework.checker.nullness.qual.Nullable;

/** What a kernel has done to user page tables and TLBs. Raw messages are kept, to decode stacks on demand. */
public final class MmuTrace {
    private record Message(int call, int firstEvent, ByteBuffer bytes) {}

    private final List<Message> messages = new ArrayList<>();
    private final List<MmuEvent> events = new ArrayList<>();

    /**
     * @param call the next call to return after the event; 0 if none returned
     * @param stack the instruction, the link register and the return addresses; empty for some events
     * @param pageSize in bytes
     */
    public record Origin(int call, long[] stack, int pageSize, int bbmLevel) {}

    void add(int call, ByteBuffer bytes) {
        messages.add(new Message(call, events.size(), bytes));
        for (int at = 0; at < bytes.limit(); at += MmuEventDecoder.EVENT_BYTES) {
            events.add(MmuEventDecoder.decode(bytes, at));
        }
    }

    public MmuChecks check(Set<Exemption> granted) {
        return MmuChecks.untilFailure(events, bbmLevel(), granted);
    }

    /** The CPU's level of FEAT_BBM; 0 if there is no event. */
    public int bbmLevel() {
        return messages.isEmpty() ? 0 : MmuEventDecoder.bbmLevel(messages.get(0).bytes);
    }

    public List<MmuEvent> events() {
        return events;
    }

    /**
     * The event is found by identity, since two equal events may differ in origin.
     *
     * @throws java.util.NoSuchElementException if the event is not one of this trace
     */
    public Origin origin(MmuEvent event) {
        return origin(IntStream.range(0, events.size())
                .filter(i -> events.get(i) == event)
                .findFirst()
                .orElseThrow());
    }

    public Origin origin(int index) {
        Message message = messages.stream()
                .filter(candidate -> candidate.firstEvent <= index)
                .reduce((_, later) -> later)
                .orElseThrow();
        int at = (index - message.firstEvent) * MmuEventDecoder.EVENT_BYTES;
        long[] stack = MmuEventDecoder.kernelStack(message.bytes, at);
        int pageSize = MmuEventDecoder.pageSize(message.bytes, at);
        int call = Math.max(0, message.call); // turns Protocol.NO_CALL, which is -1, into 0
        return new Origin(call, stack, pageSize, bbmLevel());
    }

    /** Decodes a PTE, or a PMD mapping as if it were one. {@code pageSize} is in bytes. */
    public static @Nullable Descriptor decodeIfValid(long bits, int pageSize) {
        int pageBits = Integer.numberOfTrailingZeros(pageSize);
        // Setting PAGE_OR_TABLE turns the block descriptor of a PMD mapping into a page descriptor.
        return Arm64Decoder.descriptor(bits | Arm64Decoder.PAGE_OR_TABLE, pageBits, /* shift= */ pageBits);
    }
}
