package dev.pagetwin.checker.model.search.pair;

import dev.pagetwin.spec.state.Id;
import dev.pagetwin.spec.state.IdMap;
import java.util.List;
import org.checkerframework.checker.nullness.qual.Nullable;

/** Encodes a map in id order: a presence bit for each id, then its value if present. */
final class MapCoder<K extends Id> implements Coder {
    private final int kind;
    private final List<K> universe;
    private final Coder[] coders;

    /** @param coders the value coder for each id */
    MapCoder(int kind, List<K> universe, List<Coder> coders) {
        this.kind = kind;
        this.universe = universe;
        this.coders = coders.toArray(Coder[]::new);
    }

    @Override
    public void put(@Nullable Object value, Bits out) {
        @SuppressWarnings("unchecked") // the plan is made from the declared types
        IdMap<K, Object> map = (IdMap<K, Object>) Coders.present(value);
        for (int i = 0; i < coders.length; i++) {
            Object item = map.get(universe.get(i));
            out.put(item == null ? 0 : 1, 1);
            if (item != null) {
                coders[i].put(item, out);
            }
        }
    }

    @Override
    public Object get(Bits in) {
        return IdMap.<K, Object>of(universe, id -> in.get(1) == 0 ? null : coders[id.index()].get(in));
    }

    @Override
    public void pass(AnnotatedBits in) {
        for (int i = 0; i < coders.length; i++) {
            in.cut(kind);
            if (in.get(1) == 1) {
                coders[i].pass(in);
            }
        }
        in.cut(kind);
    }

    @Override
    public int most() {
        int most = coders.length;
        for (Coder coder : coders) {
            most += coder.most();
        }
        return most;
    }
}
