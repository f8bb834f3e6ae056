package dev.pagetwin.checker.design.inspect;

import dev.pagetwin.checker.common.result.BadInput;
import dev.pagetwin.checker.common.stop.Unsupported;
import dev.pagetwin.checker.design.lines.LeakCheckCode;
import dev.pagetwin.checker.model.guard.HangDetector;
import dev.pagetwin.checker.design.guard.JavaLocks;
import dev.pagetwin.checker.model.guard.LockOrderWords;
import dev.pagetwin.checker.model.twin.OwnProperties;
import dev.pagetwin.checker.model.guard.Thrown;
import dev.pagetwin.impl.Kernel;
import dev.pagetwin.impl.arch.Always;
import dev.pagetwin.impl.arch.ArchHooks;
import dev.pagetwin.impl.arch.DesignHooks;
import dev.pagetwin.impl.arch.Sometimes;
import dev.pagetwin.spec.Machine;
import java.lang.reflect.Field;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collection;
import java.util.Comparator;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CopyOnWriteArraySet;
import java.util.function.Consumer;
import java.util.function.Supplier;
import java.util.stream.Stream;
import org.checkerframework.checker.nullness.qual.MonotonicNonNull;
import org.checkerframework.checker.nullness.qual.Nullable;
import org.eclipse.collections.impl.list.mutable.primitive.LongArrayList;

/** Analyses a design's class, and inspects its instances. Thread-safe. */
public final class Inspector {
    /** After this many equal rounds, a bounded state has repeated. */
    private static final int ROUNDS = 1_100;

    private final Supplier<DesignHooks> designs;
    private final StaticState statics;
    private final List<Class<?>> classes;
    private final PropertyMethods always;
    private final PropertyMethods sometimes;
    private final @Nullable LeakRule leaks;
    private final Class<?> type;

    private final OwnLeakCheck ownLeakCheck;

    /** The names of the fields in which a run has left objects that the workloads do not explain. */
    private final Set<String> leftOver = new CopyOnWriteArraySet<>();

    /** How the design has failed where no step can replay it. */
    private final Set<String> failures = new CopyOnWriteArraySet<>();

    /** The fields that the design's own {@code save} does not cover. */
    private final List<Field> copiedFields;

    /**
     * Inspects a design, which takes up to a few seconds.
     *
     * @param designs creates an instance
     * @param loadedClasses a live view of the user's classes that are loaded
     * @param learnsLeaks whether to run the workloads that show where the design keeps tags
     * @param triesLocks whether one of those needs trylocks that fail
     * @param leakCheck what the design's {@code leakedTags} does
     * @throws Unsupported if the design has static state
     * @throws BadInput if one of its properties is malformed
     */
    public Inspector(
            Supplier<DesignHooks> designs,
            Collection<Class<?>> loadedClasses,
            boolean learnsLeaks,
            boolean triesLocks,
            LeakCheckCode leakCheck) {
        this.designs = designs;
        this.statics = new StaticState(loadedClasses);
        statics.check();
        DesignHooks sample = designs.get();
        this.always = new PropertyMethods(sample.getClass(), Always.class);
        this.sometimes = new PropertyMethods(sample.getClass(), Sometimes.class);
        this.copiedFields = copiedFields(sample);
        this.type = sample.getClass();
        this.leaks = learnsLeaks && sample instanceof ArchHooks
                ? LeakRule.learn(() -> (ArchHooks) designs.get(), triesLocks, failures::add)
                : null;
        this.ownLeakCheck = new OwnLeakCheck(leakCheck);
        statics.check();
        this.classes = loadedClasses.stream()
                .sorted(Comparator.comparing(Class::getName))
                .toList();
    }

    /** An inherited {@code save} knows nothing of the fields that a subclass adds. */
    private static List<Field> copiedFields(DesignHooks design) {
        try {
            Class<?> saving =
                    design.canSave() ? design.getClass().getMethod("save").getDeclaringClass() : Object.class;
            return ObjectGraph.fields(design.getClass()).stream()
                    .filter(field -> !field.getDeclaringClass().isAssignableFrom(saving))
                    .toList();
        } catch (NoSuchMethodException e) {
            throw new IllegalStateException(e);
        }
    }

    /** The names of the design's {@link Sometimes} methods. */
    public List<String> sometimes() {
        return sometimes.names();
    }

    /** The notes of a PASS on leaks and the design's own properties. */
    public List<String> notes() {
        List<String> notes = new ArrayList<>(
                leaks == null
                        ? List.of("the design saves no tags, so no leaks were looked for in its fields")
                        : leaks.notes());
        notes.addAll(reservations());
        List<String> own = Stream.concat(always.names().stream(), sometimes.names().stream())
                .toList();
        if (!own.isEmpty()) {
            notes.add("the design's own properties: " + String.join(", ", own));
        }
        return notes;
    }

    /** The fields in which the {@link LeakRule} cannot tell a leak from a pool. */
    private List<Field> suspects() {
        Set<Field> known = leaks == null ? Set.of() : leaks.unjudged();
        return ObjectGraph.fields(type).stream()
                .filter(field -> known.contains(field) || leftOver.contains(field.getName()))
                .sorted(Comparator.comparing(Field::getName))
                .toList();
    }

    /** The fields in which nothing would notice a leak. */
    private List<Field> unjudged() {
        return ownLeakCheck.uncovered(type, suspects());
    }

    /**
     * A live set of the fields in which runs have left objects behind. A cluster's driver adds those of its workers.
     */
    public Set<String> fieldsWithLeftovers() {
        return leftOver;
    }

    /** What a PASS says on leaks. */
    public List<String> reservations() {
        List<String> reservations = new ArrayList<>();
        List<Field> judgedByDesign = new ArrayList<>(suspects());
        judgedByDesign.removeAll(unjudged());
        if (!judgedByDesign.isEmpty()) {
            reservations.add("leaks in " + LeakRule.names(judgedByDesign) + " that the design's leakedTags misses");
        }
        reservations.addAll(knownLeaks());
        return reservations;
    }

    /** A line on the fields that have leaked during the inspection; none if no field has. */
    public List<String> knownLeaks() {
        if (leaks == null || leaks.leaking().isEmpty()) {
            return List.of();
        }
        return List.of("a leak in " + LeakRule.names(leaks.leaking()) + ", which shows with " + SwapWorkload.PAGES
                + " pages in swap");
    }

    /** Why no run can pass: each failure so far that no step replays, and the fields whose leaks nothing judges. */
    public List<String> untested() {
        List<String> untested = new ArrayList<>(failures);
        List<Field> unjudged = unjudged();
        if (!unjudged.isEmpty()) {
            untested.add("leaks in " + LeakRule.names(unjudged) + " cannot be judged without a leakedTags in "
                    + type.getSimpleName());
        }
        return untested;
    }

    /** The code that the design must add for its leaks to be judged; empty if it needs none. */
    public List<String> remedy() {
        List<Field> unjudged = unjudged();
        return unjudged.isEmpty() ? List.of() : OwnLeakCheck.template(type, LeakRule.names(unjudged));
    }

    /**
     * The name of a copied field that never repeats while one page is swapped again and again, such as a counter; else
     * null. A field that leaks does not count, since the search ends at that failure.
     */
    public @Nullable String endlessField() {
        if (!(designs.get() instanceof ArchHooks design)) {
            return null;
        }
        List<Field> fields = new ArrayList<>(copiedFields);
        if (leaks != null) {
            fields.removeAll(leaks.leaking());
        }
        Map<Field, Set<Long>> values = new LinkedHashMap<>();
        try {
            SwapWorkload workload = new SwapWorkload(
                    design,
                    new SwapWorkload.Variant(
                            /* shmem= */ false, SwapWorkload.Way.FAULT, SwapWorkload.TagKind.RANDOM, 4, 0),
                    1,
                    0);
            for (int round = 0; round < ROUNDS; round++) {
                workload.reseed(0);
                workload.uncountedRound(0, 0, 1);
                for (Field field : fields) {
                    values.computeIfAbsent(field, key -> new HashSet<>())
                            .add(ObjectGraph.hash(ObjectGraph.read(field, design), design));
                }
            }
        } catch (Throwable e) {
            failures.add("within " + ROUNDS + " swap-outs of one page the design fails, "
                    + Thrown.describe(Thrown.caught(e)));
            return null;
        }
        return values.entrySet().stream()
                .filter(field -> field.getValue().size() == ROUNDS)
                .map(field -> field.getKey().getName())
                .findFirst()
                .orElse(null);
    }

    /**
     * Takes over the saving and checking of a design in a kernel that has just booted.
     *
     * @param services what the kernel has attached to the design
     */
    public void attach(Kernel kernel, DesignHooks design, List<Object> services) {
        Inspected inspected = new Inspected(kernel, design, services);
        kernel.setDesignState(inspected);
        kernel.tagAccess().findLostBuffersBy(inspected::hasLostAny);
        kernel.tagAccess().staleFlags().watch(() -> LockState.hash(design, classes));
    }

    /** One instance of the design. A design without tag hooks runs with the reference's, which have state too. */
    private final class Inspected implements DesignHooks, OwnProperties {
        private final Kernel kernel;
        private final DesignHooks design;
        private final List<Object> services;
        private final List<DesignHooks> parts;
        private final DesignLocks locks;
        private @MonotonicNonNull FieldCopier copier;

        Inspected(Kernel kernel, DesignHooks design, List<Object> services) {
            this.kernel = kernel;
            this.design = design;
            this.services = services;
            this.parts = design instanceof ArchHooks ? List.of(design) : List.of(design, kernel.designState());
            this.locks = new DesignLocks(design, classes);
        }

        @Override
        public JavaLocks locks() {
            return locks.locks();
        }

        /**
         * As in kmemleak, a buffer is lost if nothing refers to it. While tags have an owner, an opaque object might.
         */
        boolean hasLostAny(Set<byte[]> buffers) {
            Set<Object> objects = ObjectGraph.identitySet();
            ObjectGraph.fields(design.getClass())
                    .forEach(field -> ObjectGraph.walk(design, field, (place, object) -> objects.add(object)));
            return !objects.containsAll(buffers)
                    && !(kernel.tagAccess().anyNonPresent() && objects.stream().anyMatch(ObjectGraph::isOpaque));
        }

        @Override
        public void leakedTags(Consumer<String> report) {
            statics.check();
            parts.forEach(part -> part.leakedTags(report));
            if (leaks != null) {
                boolean hasBeenBusy = locks().rules().hasBeenBusy();
                leaks.check(design, kernel, hasBeenBusy, report);
                if (!hasBeenBusy) {
                    leaks.leftOver(design, kernel).forEach(field -> leftOver.add(field.getName()));
                }
            }
        }

        @Override
        public List<String> broken(Machine machine) {
            return always.failing(design, machine);
        }

        /** @throws Unsupported if a method does not return */
        @Override
        public Map<String, Boolean> reached(Machine machine) {
            try {
                return sometimes.evaluate(design, machine);
            } catch (Throwable e) {
                throw failedOutsideStep("a @Sometimes method", e);
            }
        }

        /**
         * No step replays such a failure, so it has no counterexample. It also counts if the caller skips the search.
         */
        private Unsupported failedOutsideStep(String method, Throwable e) {
            String failure = method + " fails, " + Thrown.describe(Thrown.caught(e));
            failures.add(failure);
            return new Unsupported(design.getClass().getName() + ": " + failure);
        }

        /**
         * False until the first {@link #save}, which an exhaustive search calls at boot. Random tests thus never need a
         * copy.
         */
        @Override
        public boolean canSave() {
            return copier != null;
        }

        private FieldCopier copier() {
            if (copier == null) {
                if (!design.canSave() && !ExactKryo.hasOnlyOwnFields(design.getClass())) {
                    throw new Unsupported(design.getClass().getName()
                            + ": cannot copy a superclass from the JDK; implement canSave, save and load");
                }
                copier = new FieldCopier(design, copiedFields, kernel.tagAccess(), services, classes);
            }
            return copier;
        }

        /**
         * The length and words of each part that saves itself, then the copied fields, and then the lock orders.
         *
         * @throws Unsupported if the design has state that cannot be copied, such as a superclass from the JDK
         */
        @Override
        public long[] save() {
            HangDetector.begin(kernel.geometry());
            LongArrayList words = new LongArrayList();
            try {
                for (DesignHooks part : parts) {
                    if (part.canSave()) {
                        long[] saved = part.save();
                        words.add(saved.length);
                        words.addAll(saved);
                    }
                }
            } catch (Throwable e) {
                throw failedOutsideStep("save", e);
            }
            words.addAll(copier().save());
            return locks.save(words.toArray());
        }

        /** @throws Unsupported if the design has state that cannot be copied, such as a superclass from the JDK */
        @Override
        public void load(long[] saved) {
            long[] words = LockOrderWords.designPart(saved);
            HangDetector.begin(kernel.geometry());
            int at = 0;
            try {
                for (DesignHooks part : parts) {
                    if (part.canSave()) {
                        int end = at + 1 + (int) words[at];
                        part.load(Arrays.copyOfRange(words, at + 1, end));
                        at = end;
                    }
                }
            } catch (Throwable e) {
                throw failedOutsideStep("load", e);
            }
            copier().load(Arrays.copyOfRange(words, at, words.length));
            locks.load(saved);
        }
    }
}
