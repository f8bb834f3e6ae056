package dev.pagetwin.checker.model.explore;

import dev.pagetwin.checker.model.explore.encoding.FolioPermutations;
import dev.pagetwin.checker.model.explore.encoding.Permutations;
import dev.pagetwin.spec.Bounds;
import dev.pagetwin.spec.state.Id;
import dev.pagetwin.spec.state.IdMap;
import dev.pagetwin.spec.state.MmId;
import dev.pagetwin.spec.state.Pfn;
import dev.pagetwin.spec.state.SlotId;
import java.lang.reflect.RecordComponent;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import org.checkerframework.checker.nullness.qual.Nullable;

/** Renumbers ids in any specification value. Slow, but independent of the search's code. */
record Renamer(int[] mms, int[] pages, int[] slots) {
    private static final Map<Class<?>, RecordComponent[]> COMPONENTS = new ConcurrentHashMap<>();

    /** Every renaming there is within bounds: of frames and slots, where there are large folios, as whole groups. */
    static List<Renamer> all(Bounds b) {
        List<Renamer> renamers = new ArrayList<>();
        for (int[] mms : Permutations.all(b.mms())) {
            for (int[] pages : FolioPermutations.frames(b)) {
                for (int[] slots : FolioPermutations.slots(b)) {
                    renamers.add(new Renamer(mms, pages, slots));
                }
            }
        }
        return renamers;
    }

    <T> T of(T value) {
        @SuppressWarnings("unchecked") // a value keeps its type
        T renamed = (T) renamed(value);
        return renamed;
    }

    private @Nullable Object renamed(@Nullable Object value) {
        return switch (value) {
            case MmId id -> MmId.of(mms[id.index()]);
            case Pfn id -> Pfn.of(pages[id.index()]);
            case SlotId id -> SlotId.of(slots[id.index()]);
            case IdMap<?, ?> map -> map(map);
            case Record record when !(record instanceof Bounds) -> record(record);
            case null, default -> value;
        };
    }

    private <K extends Id, V> IdMap<K, V> map(IdMap<K, V> map) {
        IdMap<K, V> renamed = IdMap.empty(map.universe());
        for (K key : map.keys()) {
            renamed = renamed.with(of(key), of(map.at(key)));
        }
        return renamed;
    }

    private Object record(Record record) {
        RecordComponent[] components = COMPONENTS.computeIfAbsent(record.getClass(), Class::getRecordComponents);
        Class<?>[] types = new Class<?>[components.length];
        Object[] values = new Object[components.length];
        try {
            for (int i = 0; i < components.length; i++) {
                types[i] = components[i].getType();
                values[i] = renamed(components[i].getAccessor().invoke(record));
            }
            return record.getClass().getConstructor(types).newInstance(values);
        } catch (ReflectiveOperationException e) {
            throw new AssertionError(e);
        }
    }
}
