package dev.pagetwin.checker.design.inspect;

import dev.pagetwin.checker.common.stop.Unsupported;
import dev.pagetwin.checker.design.inspect.copy.FieldCopier;
import dev.pagetwin.checker.design.inspect.graph.ObjectHash;
import dev.pagetwin.checker.design.inspect.graph.ReflectedClasses;
import dev.pagetwin.checker.model.guard.CaughtExceptions;
import dev.pagetwin.checker.model.guard.ThrowSites;
import dev.pagetwin.impl.arch.DesignHooks;
import java.lang.reflect.Field;
import java.util.Arrays;
import java.util.List;
import java.util.Objects;
import java.util.function.Function;
import org.eclipse.collections.impl.list.mutable.primitive.LongArrayList;

/**
 * Saves and loads a design for an exhaustive search. A user's {@code save} could omit a field and hide a bug, so it is
 * called only for a state that {@link FieldCopier} cannot copy, and each load is verified.
 */
final class DesignSnapshots {
    private static final long COPIED = 0;
    private static final long SAVED_BY_DESIGN = 1;

    private final DesignHooks design;
    private final List<Field> fields;
    private final FieldCopier copier;

    /** Whether the design inherits state from one of pagetwin's own stores, which saves that itself. */
    private final boolean inheritsSave;

    private final Function<String, Unsupported> refusal;

    /** @throws Unsupported if the design extends a class of the JDK that has state */
    DesignSnapshots(
            DesignHooks design,
            Function<List<Field>, FieldCopier> copierOfFields,
            Function<String, Unsupported> refusal) {
        Class<?> type = design.getClass();
        if (!ReflectedClasses.hasOnlyReadableFields(type)) {
            throw new Unsupported(type.getName() + ": cannot copy a superclass from the JDK; keep that in a field");
        }
        this.design = design;
        this.fields = copiedFields(design);
        this.copier = copierOfFields.apply(fields);
        this.inheritsSave = savingSuperclass(design) != Object.class;
        this.refusal = refusal;
    }

    static List<Field> copiedFields(DesignHooks design) {
        Class<?> savingSuperclass = savingSuperclass(design);
        return ReflectedClasses.fields(design.getClass()).stream()
                .filter(field -> !ReflectedClasses.isScratch(field))
                .filter(field -> !field.getDeclaringClass().isAssignableFrom(savingSuperclass))
                .toList();
    }

    private static Class<?> savingSuperclass(DesignHooks design) {
        Class<?> base = design.getClass();
        while (ReflectedClasses.isUserClass(base)) {
            base = Objects.requireNonNullElse(base.getSuperclass(), Object.class);
        }
        Class<?> owner =
                DesignHooks.class.isAssignableFrom(base) ? DesignFields.declarerOf(base, "save") : DesignHooks.class;
        return owner == DesignHooks.class || !design.canSave() ? Object.class : owner;
    }

    /** Returns how the state was saved, the number of words from the design's {@code save}, those, and the rest. */
    long[] save() {
        try {
            return join(COPIED, inheritsSave ? ownSave() : new long[0], copier.save());
        } catch (Unsupported uncopyable) {
            if (!design.canSave()) {
                throw uncopyable;
            }
            return join(SAVED_BY_DESIGN, ownSave(), contents());
        }
    }

    private static long[] join(long way, long[] own, long[] rest) {
        LongArrayList words = LongArrayList.newListWith(way, own.length);
        words.addAll(own);
        words.addAll(rest);
        return words.toArray();
    }

    void load(long[] words) {
        int restAt = 2 + (int) words[1];
        if (inheritsSave || words[0] == SAVED_BY_DESIGN) {
            ownLoad(Arrays.copyOfRange(words, 2, restAt));
        }
        long[] rest = Arrays.copyOfRange(words, restAt, words.length);
        if (words[0] == COPIED) {
            copier.load(rest);
            return;
        }
        int leftOut = Arrays.mismatch(rest, contents());
        if (leftOut >= 0) {
            throw refusal.apply("save and load do not restore the field "
                    + fields.get(leftOut).getName() + "; add it to them, or mark it @Scratch if no hook depends on it");
        }
    }

    private long[] contents() {
        long[] hashes = new long[fields.size()];
        for (int i = 0; i < hashes.length; i++) {
            ObjectHash hash = ObjectHash.ofContents(ReflectedClasses.read(fields.get(i), design), design);
            Class<?> unreadable = hash.unreadable();
            if (unreadable != null) {
                throw refusal.apply("cannot see whether save and load restore the " + unreadable.getName() + " in "
                        + fields.get(i).getName() + "; mark the field @Scratch if no hook depends on it");
            }
            hashes[i] = hash.value();
        }
        return hashes;
    }

    private long[] ownSave() {
        try {
            return design.save();
        } catch (Throwable e) {
            throw refusal.apply("save fails, " + ThrowSites.describe(CaughtExceptions.findRealFailure(e)));
        }
    }

    private void ownLoad(long[] words) {
        try {
            design.load(words);
        } catch (Throwable e) {
            throw refusal.apply("load fails, " + ThrowSites.describe(CaughtExceptions.findRealFailure(e)));
        }
    }
}
