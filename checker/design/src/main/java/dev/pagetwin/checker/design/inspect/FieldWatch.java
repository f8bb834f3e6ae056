package dev.pagetwin.checker.design.inspect;

import dev.pagetwin.checker.common.stop.Unsupported;
import dev.pagetwin.checker.design.inspect.graph.ObjectHash;
import dev.pagetwin.checker.design.inspect.graph.ReflectedClasses;
import dev.pagetwin.impl.QueryWatch;
import java.lang.reflect.Field;
import java.util.List;
import java.util.function.Function;

/** Ends the run if a method changes a field while the checker calls it, which could hide a bug. */
final class FieldWatch implements QueryWatch {
    /** A large machine has many queries in a step, and large fields, so it hashes only this many objects for each. */
    private static final int OBJECTS_PER_QUERY = 8;

    private final Object design;
    private final List<Field> fields;
    private final boolean takesSamples;
    private final Function<String, Unsupported> refusal;
    private final long[] hashes;
    private int queriesToSkip;
    private int cost;

    FieldWatch(Object design, List<Field> fields, boolean takesSamples, Function<String, Unsupported> refusal) {
        this.design = design;
        this.fields = fields;
        this.takesSamples = takesSamples;
        this.refusal = refusal;
        this.hashes = new long[fields.size()];
    }

    @Override
    public void before() {
        if (queriesToSkip == 0) {
            for (int i = 0; i < hashes.length; i++) {
                hashes[i] = hash(fields.get(i));
            }
        }
    }

    /** @throws Unsupported if a field has changed */
    @Override
    public void after(String method) {
        if (queriesToSkip > 0) {
            queriesToSkip--;
            return;
        }
        cost = 0;
        for (int i = 0; i < hashes.length; i++) {
            if (hash(fields.get(i)) != hashes[i]) {
                throw refusal.apply(
                        method + " changes the field " + fields.get(i).getName()
                                + " when the checker calls it, which can hide a bug; let it only read, or mark the field"
                                + " @Scratch if no hook depends on it");
            }
        }
        queriesToSkip = takesSamples ? cost / OBJECTS_PER_QUERY : 0;
    }

    private long hash(Field field) {
        ObjectHash hash = ObjectHash.exact(ReflectedClasses.read(field, design), design);
        cost += hash.cost();
        return hash.value();
    }
}
