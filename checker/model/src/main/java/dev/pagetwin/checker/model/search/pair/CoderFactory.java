package dev.pagetwin.checker.model.search.pair;

import dev.pagetwin.spec.Bounds;
import dev.pagetwin.spec.op.Storage;
import dev.pagetwin.spec.state.Call;
import dev.pagetwin.spec.state.Id;
import dev.pagetwin.spec.state.IdMap;
import dev.pagetwin.spec.state.Tags;
import java.lang.reflect.AnnotatedType;
import java.lang.reflect.ParameterizedType;
import java.lang.reflect.RecordComponent;
import java.lang.reflect.Type;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.checkerframework.checker.nullness.qual.Nullable;

/** Derives coders from the state's types and the bounds. Rejects unsupported types by name. */
final class CoderFactory {
    /** Fields used only with dynamically managed tag storage. */
    private static final Set<String> STORAGE_ONLY = Set.of("reserved", "waits");

    private final Bounds bounds;

    /** Coders of small types, shared across the state so that each value is allocated once. */
    private final Map<Class<?>, Coder> interning = new HashMap<>();

    CoderFactory(Bounds bounds) {
        this.bounds = bounds;
    }

    /** The coder of a record. */
    Coder of(Class<?> type) {
        return plain(type, type.getSimpleName());
    }

    private Coder component(RecordComponent component, String where) {
        AnnotatedType type = component.getAnnotatedType();
        String here = where + "." + component.getName();
        boolean nullable = type.isAnnotationPresent(Nullable.class);
        int ids = IdKinds.of(component.getType());
        if (STORAGE_ONLY.contains(component.getName()) && bounds.regions().isEmpty()) {
            return new Coders.Constant(false);
        }
        if (nullable && ids >= 0 && IdKinds.all(ids, bounds).isEmpty()) {
            return new Coders.Constant(null);
        }
        Coder coder = component.getType() == int.class
                ? new Coders.Number(values(component.getName(), here))
                : generic(component.getGenericType(), here);
        return nullable ? new Coders.Optional(coder) : coder;
    }

    /** The number of values of an integer field, by field name. */
    private int values(String name, String where) {
        return switch (name) {
            case "data" -> bounds.data();
            case "order" -> bounds.order() + 1;
            case "len", "size" -> bounds.vas() + 1;
            case "tries" -> Storage.TRIES;
            default -> throw refused(where, "a number without a bound");
        };
    }

    private Coder generic(Type type, String where) {
        if (type instanceof ParameterizedType p && p.getRawType() == IdMap.class) {
            Type[] arguments = p.getActualTypeArguments();
            return new CachingCoder(map(arguments[0], arguments[1], where));
        }
        if (type instanceof Class<?> c) {
            return plain(c, where);
        }
        throw refused(where, type.getTypeName());
    }

    private Coder map(Type key, Type value, String where) {
        int kind = key instanceof Class<?> c ? IdKinds.of(c) : -1;
        if (kind < 0) {
            throw refused(where, "a map by " + key.getTypeName());
        }
        List<? extends Id> universe = IdKinds.all(kind, bounds);
        // One coder per id, so that each caches its own last value.
        List<Coder> coders = new ArrayList<>();
        universe.forEach(id -> coders.add(new CachingCoder(generic(value, where))));
        return new MapCoder<>(kind, universe, coders);
    }

    private Coder plain(Class<?> type, String where) {
        if (type == Bounds.class) {
            return new Coders.Constant(bounds);
        }
        if (type == Tags.class) {
            return new Coders.TagList(bounds.granules(), bounds.tags());
        }
        if (type == boolean.class) {
            return new Coders.Choice(List.of(false, true));
        }
        int kind = IdKinds.of(type);
        if (kind >= 0) {
            return new Coders.Ids(kind, IdKinds.all(kind, bounds));
        }
        Object[] constants = type.getEnumConstants();
        if (constants != null) {
            return new Coders.Choice(List.of(constants));
        }
        Coder known = interning.get(type);
        if (known != null) {
            return known;
        }
        Coder coder = composed(type, where);
        if (coder.most() > InterningCoder.MAX) {
            return coder;
        }
        Coder once = new InterningCoder(coder);
        interning.put(type, once);
        return once;
    }

    private Coder composed(Class<?> type, String where) {
        if (type.isRecord()) {
            RecordType made = RecordType.of(type);
            List<Coder> coders = new ArrayList<>();
            made.components().forEach(component -> coders.add(component(component, type.getSimpleName())));
            return new Product(coders, made.getters(), made.constructor());
        }
        Class<?>[] every = type.getPermittedSubclasses();
        if (every == null) {
            throw refused(where, type.getName());
        }
        Class<?>[] permitted = Arrays.stream(every)
                .filter(one -> one != Call.Reserving.class || !bounds.regions().isEmpty())
                .toArray(Class<?>[]::new);
        List<Coder> coders = new ArrayList<>();
        for (Class<?> one : permitted) {
            coders.add(plain(one, one.getSimpleName()));
        }
        return new Coders.Sum(Arrays.asList(permitted), coders);
    }

    private static IllegalArgumentException refused(String where, String what) {
        return new IllegalArgumentException(where + " cannot be encoded: " + what
                + ". The state may hold enums, booleans, records, sealed interfaces, ids, Tags, IdMap,"
                + " and bounded integers");
    }
}
