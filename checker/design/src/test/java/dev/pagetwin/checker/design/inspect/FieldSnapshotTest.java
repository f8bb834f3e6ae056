package dev.pagetwin.checker.design.inspect;

import static org.assertj.core.api.Assertions.assertThat;

import dev.pagetwin.checker.model.code.FieldChange;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.BitSet;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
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

    private final Store store = new Store();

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
