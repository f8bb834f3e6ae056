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

/**
 * What a kernel in QEMU has done to user page tables and TLBs while it ran a test program. A caller can {@link #check}
 * the events against the specification's rules, and then ask for the {@link #origin} of an event that breaks a rule.
 *
 * <p>pagetwin's QEMU plugin reports changes to page tables, TLB invalidations, barriers and a few other events. This
 * class keeps the decoded events. It also keeps the plugin's raw messages, so that it can decode the kernel stack of an
 * event on demand.
 */
public final class MmuTrace {
    /**
     * One message of the plugin. {@code call} is as in {@link Origin}, and {@code firstEvent} indexes {@link #events}.
     */
    private record Message(int call, int firstEvent, ByteBuffer bytes) {}

    private final List<Message> messages = new ArrayList<>();
    private final List<MmuEvent> events = new ArrayList<>();

    /**
     * Where an event comes from.
     *
     * @param call the number of the test program's call (a system call or a memory access) that was the next to return
     *     after the event; 0 if no call returned
     * @param stack the kernel stack: the address of the instruction, the link register, and the return addresses.
     *     Empty for some events, such as a barrier, an unlock or a return to user space
     * @param pageSize in bytes
     * @param bbmLevel the level of FEAT_BBM that the CPU reports, which says how far it relaxes break-before-make
     */
    public record Origin(int call, long[] stack, int pageSize, int bbmLevel) {}

    /** Decodes one message of the plugin, which is an array of {@code struct event}. */
    void add(int call, ByteBuffer bytes) {
        messages.add(new Message(call, events.size(), bytes));
        for (int at = 0; at < bytes.limit(); at += MmuEventDecoder.EVENT_BYTES) {
            events.add(MmuEventDecoder.decode(bytes, at));
        }
    }

    /**
     * Checks the events against the specification's rules for page tables and TLBs, up to the first failure.
     *
     * @param granted the deliberate departures from these rules that the kernel is allowed in this test program
     */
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
     * Returns where an event comes from. The event is found by identity, since two equal events may differ in origin.
     *
     * @throws java.util.NoSuchElementException if the event is not one of this trace
     */
    public Origin origin(MmuEvent event) {
        return origin(IntStream.range(0, events.size())
                .filter(i -> events.get(i) == event)
                .findFirst()
                .orElseThrow());
    }

    /** Returns where the event with this index in {@link #events} comes from. */
    public Origin origin(int index) {
        // The event is in the last message that starts at or before it.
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

    /**
     * Decodes the bits of an entry that maps memory: a PTE, or a PMD mapping, which is decoded as if it were a PTE.
     * Returns null for an invalid entry. {@code pageSize} is in bytes.
     */
    public static @Nullable Descriptor decodeIfValid(long bits, int pageSize) {
        int pageBits = Integer.numberOfTrailingZeros(pageSize);
        // Setting PAGE_OR_TABLE turns the block descriptor of a PMD mapping into a page descriptor.
        return Arm64Decoder.descriptor(bits | Arm64Decoder.PAGE_OR_TABLE, pageBits, /* shift= */ pageBits);
    }
}
