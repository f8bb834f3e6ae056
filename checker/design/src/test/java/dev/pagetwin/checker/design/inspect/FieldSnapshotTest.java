package dev.pagetwin.checker.design.inspect;

import static org.assertj.core.api.Assertions.assertThat;

import dev.pagetwin.checker.model.code.FieldChange;
import java.lang.foreign.Arena;
import java.lang.foreign.MemorySegment;
import java.lang.foreign.ValueLayout;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.BitSet;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.IntSupplier;
import java.util.function.LongSupplier;
import org.eclipse.collections.impl.map.mutable.primitive.IntObjectHashMap;
import org.eclipse.collections.impl.set.mutable.primitive.IntHashSet;
import org.junit.jupiter.api.Test;

/** Changed and leaked values are named by their keys, in any kind of container. */
class FieldSnapshotTest {
    private record Key(int mm, int va) {}

    private static final class Link {
        int slot;
        Link next = this;
    }

    private static final class Store {
        final Map<Key, byte[]> byKey = new HashMap<>();
        final IntObjectHashMap<byte[]> bySlot = new IntObjectHashMap<>();
        final IntHashSet used = new IntHashSet();
        final BitSet bits = new BitSet();
        final byte[][][] chunks = new byte[2][32][];
        final List<Key> list = new ArrayList<>();
        final long[] words = new long[100];
        final Link ring = new Link();
    }

    private static final class Wrappers {
        final MemorySegment segment = Arena.ofAuto().allocate(8);
        final ByteBuffer buffer = ByteBuffer.allocate(8);
        final AtomicReference<Link> last = new AtomicReference<>(new Link());
        final IntSupplier lambda;
        final LongSupplier reference;
        final Runnable anonymous;

        Wrappers() {
            Link link = new Link();
            int[] calls = new int[1];
            lambda = () -> ++link.slot + ++calls[0];
            AtomicLong serial = new AtomicLong();
            reference = serial::incrementAndGet;
            int[] runs = new int[1];
            anonymous = new Runnable() {
                @Override
                public void run() {
                    runs[0]++;
                }
            };
        }
    }

    private final Store store = new Store();

    @Test
    void namesCapturedVariablesAndWrappedValuesAsTheSourceDoes() {
        Wrappers wrappers = new Wrappers();
        FieldSnapshot before = FieldSnapshot.take(wrappers);
        wrappers.segment.set(ValueLayout.JAVA_BYTE, 2, (byte) 1);
        wrappers.buffer.put(3, (byte) 1);
        wrappers.last.get().slot++;
        wrappers.lambda.getAsInt();
        wrappers.reference.getAsLong();
        wrappers.anonymous.run();
        assertThat(FieldSnapshot.take(wrappers).changesSince(before))
                .map(FieldChange::field)
                .containsExactlyInAnyOrder(
                        "segment[2]",
                        "buffer[3]",
                        "last.get().slot",
                        "lambda.link.slot",
                        "lambda.calls[0]",
                        "reference.serial",
                        "anonymous.runs[0]");
    }

    @Test
    void namesEachChange() {
        FieldSnapshot before = FieldSnapshot.take(store);
        store.byKey.put(new Key(1, 3), new byte[] {7});
        store.bySlot.put(4095, new byte[128]);
        store.used.add(77);
        store.bits.set(9);
        store.ring.slot = 5;
        Arrays.fill(store.words, 10, 90, 1L << 40);
        assertThat(FieldSnapshot.take(store).changesSince(before))
                .map(FieldChange::text)
                .containsExactlyInAnyOrder(
                        "byKey[Key(mm=1, va=3)]: none -> bytes 07",
                        "bySlot[4095]: none -> bytes 00*128",
                        "used{77}: none -> present",
                        "bits{9}: none -> present",
                        "ring.slot: 0 -> 5",
                        "words[10..89]: 0*80 -> 0x10000000000*80");
    }
}
