package dev.pagetwin.checker.design.inspect.copy;

import static org.assertj.core.api.Assertions.assertThat;

import dev.pagetwin.checker.design.inspect.graph.ReflectedClasses;
import dev.pagetwin.checker.model.design.Designs;
import dev.pagetwin.impl.Kernel;
import dev.pagetwin.impl.arch.DesignHooks;
import dev.pagetwin.spec.preset.Presets;
import java.util.Comparator;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.function.Function;
import java.util.stream.Stream;
import org.eclipse.collections.api.factory.Bags;
import org.eclipse.collections.api.factory.BiMaps;
import org.eclipse.collections.api.factory.Maps;
import org.eclipse.collections.api.factory.Sets;
import org.eclipse.collections.api.factory.SortedBags;
import org.eclipse.collections.api.factory.SortedMaps;
import org.eclipse.collections.api.factory.SortedSets;
import org.eclipse.collections.api.factory.Stacks;
import org.eclipse.collections.api.factory.primitive.BooleanSets;
import org.eclipse.collections.api.factory.primitive.ByteSets;
import org.eclipse.collections.api.factory.primitive.IntBags;
import org.eclipse.collections.api.factory.primitive.IntBooleanMaps;
import org.eclipse.collections.api.factory.primitive.IntObjectMaps;
import org.eclipse.collections.api.factory.primitive.IntStacks;
import org.eclipse.collections.api.factory.primitive.LongSets;
import org.eclipse.collections.api.factory.primitive.ObjectIntMaps;
import org.eclipse.collections.impl.block.factory.HashingStrategies;
import org.eclipse.collections.impl.factory.HashingStrategyBags;
import org.eclipse.collections.impl.factory.HashingStrategyMaps;
import org.eclipse.collections.impl.factory.HashingStrategySets;
import org.eclipse.collections.impl.factory.Multimaps;
import org.eclipse.collections.impl.map.mutable.ConcurrentHashMap;
import org.eclipse.collections.impl.map.mutable.primitive.ObjectIntHashMapWithHashingStrategy;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/** Eclipse Collections survive a copy, even if they are made after boot and their keys are equal but for identity. */
class FieldCopierTest {
    private static final int BUFFERS = 20;

    /** The collection is saved before the array that tells its keys apart. */
    private static final class Holder implements DesignHooks {
        Object collection;
        byte[][] keys;
    }

    static Stream<Function<byte[][], Object>> collections() {
        return Stream.of(
                keys -> new HashSet<>(List.of(keys)),
                keys -> Sets.mutable.with(keys).with(null),
                keys -> Sets.immutable.with(keys),
                keys -> Sets.multiReader.with(keys),
                keys -> Sets.mutable.with(keys).asSynchronized(),
                keys -> Bags.mutable.with(keys).with(keys[1]).without(keys[0]),
                keys -> Stacks.mutable.with(keys),
                keys -> Maps.mutable.with(keys[0], 1, keys[1], 1, null, 2),
                keys -> ConcurrentHashMap.newMap(Map.of(keys[0], 1, keys[1], 1)),
                keys -> BiMaps.mutable.with(0, keys[0], 1, keys[1]).inverse(),
                keys -> Multimaps.mutable.set.with(0, keys[0], 0, keys[1]),
                keys -> Multimaps.mutable.bag.with(keys[0], keys[1], keys[1], keys[2]),
                keys -> Multimaps.mutable.sortedSet.with(Comparator.<Integer>reverseOrder(), keys[0], 1, keys[0], 2),
                keys -> ObjectIntMaps.mutable
                        .with(keys[0], 1, keys[1], 1, keys[2], 1)
                        .withoutKey(keys[0]),
                keys -> IntObjectMaps.mutable.empty().withKeyValue(0, keys[0]).withKeyValue(77, keys[1]),
                keys -> HashingStrategySets.mutable.with(HashingStrategies.identityStrategy(), keys),
                keys -> HashingStrategyBags.mutable.with(HashingStrategies.identityStrategy(), keys),
                keys -> HashingStrategyMaps.mutable.with(
                        HashingStrategies.<byte[]>fromIntFunction(key -> key.length), keys[0], 1),
                keys -> ObjectIntHashMapWithHashingStrategy.newWithKeysValues(
                        HashingStrategies.identityStrategy(), keys[0], 1, keys[1], 1),
                keys -> IntBooleanMaps.mutable.empty().withKeyValue(40, true),
                keys -> LongSets.mutable.with(1, 40, 50).without(40),
                keys -> ByteSets.mutable.with((byte) 3),
                keys -> BooleanSets.mutable.with(true),
                keys -> IntBags.mutable.with(7, 7, 1),
                keys -> IntStacks.mutable.with(1, 2, 3),
                keys -> SortedSets.mutable.<Integer>with((left, right) -> right - left, 1, 2, 3),
                keys -> SortedBags.mutable.with(
                        Comparator.<Integer>comparingInt(slot -> slot % 3).reversed(), 1, 2, 2, 3),
                keys -> SortedMaps.mutable.with(Comparator.<Integer>reverseOrder(), 1, keys[0], 2, keys[1]));
    }

    private static FieldCopier copier(Holder holder) {
        Kernel kernel = Designs.reference().boot(Presets.get("tiny-swap").bounds());
        return new FieldCopier(holder, ReflectedClasses.fields(Holder.class), kernel.tagAccess(), List.of(), List.of());
    }

    @ParameterizedTest
    @MethodSource("collections")
    @Tag("slow")
    void aCopyIsEqualAndIsSavedAlike(Function<byte[][], Object> collection) {
        Holder original = new Holder();
        Holder copy = new Holder();
        FieldCopier ofOriginal = copier(original);
        FieldCopier ofCopy = copier(copy);
        original.keys = new byte[BUFFERS][1];
        original.collection = collection.apply(original.keys);

        long[] saved = ofOriginal.save();
        ofCopy.load(saved);

        assertThat(ofCopy.save()).isEqualTo(saved);
        Object expected = collection.apply(copy.keys);
        // Only one of the two directions looks the keys up in the copy.
        assertThat(expected).isEqualTo(copy.collection);
        assertThat(copy.collection).isEqualTo(expected);
    }
}
