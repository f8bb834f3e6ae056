package dev.pagetwin.checker.design.inspect;

import dev.pagetwin.checker.common.result.BadInput;
import dev.pagetwin.checker.common.stop.Unsupported;
import dev.pagetwin.checker.design.guard.JavaLocks;
import dev.pagetwin.checker.design.lines.LeakCheckCode;
import dev.pagetwin.checker.model.guard.HangDetector;
import dev.pagetwin.checker.model.guard.LockOrderWords;
import dev.pagetwin.checker.model.guard.Thrown;
import dev.pagetwin.checker.model.twin.OwnProperties;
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

/**
 * Analyses the class of a user's design (the implementation under test) once, and then watches each instance that runs.
 * {@code UserDesign} has one inspector, which all threads share.
 *
 * <p>The constructor refuses a design whose static fields change ({@link StaticState}), finds the design's
 * {@code @Always} and {@code @Sometimes} methods ({@link PropertyMethods}), and learns where the design keeps saved
 * tags ({@link LeakRule}).
 *
 * <p>{@link #attach} then gives each booted kernel a wrapper of its design. The wrapper checks for leaks, evaluates
 * those methods, and saves and loads the design's state for an exhaustive search.
 *
 * <p>The other public methods say what all this means for the verdict: anything in {@link #untested} prevents a PASS.
 * The {@link #notes} and the {@link #reservations} (caveats about leaks) are only printed with a PASS.
 */
public final class Inspector {
    /**
     * The number of swap-outs in {@link #findEndlessField}. A field with a new value after each of them is taken to be
     * unbounded.
     */
    private static final int ROUNDS = 1_100;

    /** Creates a new instance of the design. */
    private final Supplier<DesignHooks> designs;

    private final StaticState statics;

    /** The user's classes that were loaded by the end of the analysis, sorted by name. */
    private final List<Class<?>> classes;

    private final PropertyMethods always;
    private final PropertyMethods sometimes;

    /** Null if the design has no hooks for saving tags, or was loaded without running the workloads. */
    private final @Nullable LeakRule leaks;

    private final Class<?> type;

    private final OwnLeakCheck ownLeakCheck;

    /** The names of the fields in which a run has left objects that the workloads do not explain. */
    private final Set<String> fieldsWithLeftovers = new CopyOnWriteArraySet<>();

    /** Messages about failures outside any step, such as in {@code save}. These have no counterexample. */
    private final Set<String> failures = new CopyOnWriteArraySet<>();

    /** The fields that the design's own {@code save} does not cover. */
    private final List<Field> copiedFields;

    /**
     * Inspects a design, which takes up to a few seconds.
     *
     * @param designs creates an instance
     * @param loadedClasses a live view of the user's classes that are loaded
     * @param learnsLeaks whether to run the workloads that show where the design keeps tags
     * @param triesLocks whether the design uses trylocks, so that the workloads must also let those fail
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

    /**
     * The fields that pagetwin must copy itself. If the design can save its state, these are only the fields that
     * subclasses add below the class that declares {@code save}.
     */
    private static List<Field> copiedFields(DesignHooks design) {
        try {
            Class<?> declarerOfSave =
                    design.canSave() ? design.getClass().getMethod("save").getDeclaringClass() : Object.class;
            return ObjectGraph.fields(design.getClass()).stream()
                    // Leave out the fields of the declaring class and of its superclasses.
                    .filter(field -> !field.getDeclaringClass().isAssignableFrom(declarerOfSave))
                    .toList();
        } catch (NoSuchMethodException e) {
            throw new IllegalStateException(e);
        }
    }

    /** The names of the design's {@link Sometimes} methods. */
    public List<String> sometimes() {
        return sometimes.names();
    }

    /** The notes to print with a PASS. They say where leaks were looked for, and name the design's own properties. */
    public List<String> notes() {
        List<String> notes = new ArrayList<>(
                leaks == null
                        ? List.of("the design saves no tags, so no leaks were looked for in its fields")
                        : leaks.notes());
        notes.addAll(reservations());
        List<String> propertyNames = Stream.concat(always.names().stream(), sometimes.names().stream())
                .toList();
        if (!propertyNames.isEmpty()) {
            notes.add("the design's own properties: " + String.join(", ", propertyNames));
        }
        return notes;
    }

    /** The fields in which the {@link LeakRule} cannot tell a leak from a pool. */
    private List<Field> fieldsWithPossibleLeaks() {
        Set<Field> pools = leaks == null ? Set.of() : leaks.unjudged();
        return ObjectGraph.fields(type).stream()
                .filter(field -> pools.contains(field) || fieldsWithLeftovers.contains(field.getName()))
                .sorted(Comparator.comparing(Field::getName))
                .toList();
    }

    /**
     * The fields in which nothing would notice a leak: neither the {@link LeakRule} nor the design's
     * {@code leakedTags}.
     */
    private List<Field> uncheckedFields() {
        return ownLeakCheck.uncovered(type, fieldsWithPossibleLeaks());
    }

    /**
     * The names of the fields in which runs have left objects behind. The set is mutable: on a cluster, the driver adds
     * the names that its workers have found.
     */
    public Set<String> fieldsWithLeftovers() {
        return fieldsWithLeftovers;
    }

    /** The leaks that a PASS does not rule out, for its "not tested" list. */
    public List<String> reservations() {
        List<String> reservations = new ArrayList<>();
        List<Field> judgedByDesign = new ArrayList<>(fieldsWithPossibleLeaks());
        judgedByDesign.removeAll(uncheckedFields());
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

    /**
     * The reasons why the design cannot pass: its failures outside any step, and the fields that nothing checks for
     * leaks.
     */
    public List<String> untested() {
        List<String> untested = new ArrayList<>(failures);
        List<Field> uncheckedFields = uncheckedFields();
        if (!uncheckedFields.isEmpty()) {
            untested.add("leaks in " + LeakRule.names(uncheckedFields) + " cannot be judged without a leakedTags in "
                    + type.getSimpleName());
        }
        return untested;
    }

    /** The code that the design must add for its leaks to be judged; empty if it needs none. */
    public List<String> remedy() {
        List<Field> uncheckedFields = uncheckedFields();
        return uncheckedFields.isEmpty() ? List.of() : OwnLeakCheck.template(type, LeakRule.names(uncheckedFields));
    }

    /**
     * Looks for a field that would keep an exhaustive search from ending, such as a counter. The test swaps one page
     * out and in many times. A field is endless if it never repeats a value. A field that leaks does not count, since
     * the search ends at that failure.
     *
     * @return the field's name, or null if there is none
     */
    public @Nullable String findEndlessField() {
        if (!(designs.get() instanceof ArchHooks design)) {
            return null;
        }
        List<Field> fields = new ArrayList<>(copiedFields);
        if (leaks != null) {
            fields.removeAll(leaks.leaking());
        }
        Map<Field, Set<Long>> values = new LinkedHashMap<>();
        try {
            SwapWorkload.Variant variant = new SwapWorkload.Variant(
                    /* shmem= */ false,
                    SwapWorkload.ReleasePath.FAULT,
                    SwapWorkload.TagKind.RANDOM,
                    SwapWorkload.SMALL_PAGE_GRANULES);
            SwapWorkload workload = new SwapWorkload(design, variant, /* pages= */ 1, /* seed= */ 0);
            for (int round = 0; round < ROUNDS; round++) {
                workload.reseed(0);
                workload.uncountedRound(/* firstVa= */ 0, /* firstSlot= */ 0, /* pages= */ 1);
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
        InspectedDesign inspected = new InspectedDesign(kernel, design, services);
        kernel.setDesignState(inspected);
        kernel.tagAccess().findLostBuffersBy(inspected::hasLostAny);
        // Give the kernel a hash of the design's fields and locks, so that it can tell whether a hook may have taken a
        // lock of its own.
        kernel.tagAccess().staleFlags().watch(() -> LockState.hash(design, classes));
    }

    /** The wrapper through which the checker saves, loads and queries one instance of the design. */
    private final class InspectedDesign implements DesignHooks, OwnProperties {
        private final Kernel kernel;
        private final DesignHooks design;
        private final List<Object> services;

        /** The objects that have state: the design, and the reference's tag hooks if the design has none of its own. */
        private final List<DesignHooks> parts;

        private final DesignLocks locks;
        private @MonotonicNonNull FieldCopier copier;

        InspectedDesign(Kernel kernel, DesignHooks design, List<Object> services) {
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
         * Whether the design has lost one of its allocated tag buffers. As in kmemleak, a buffer is lost if no field
         * leads to it. There is one exception. If the design has an opaque object, which reflection cannot search, the
         * buffer may be inside that object. The buffer then counts as lost only once no page is swapped out or
         * otherwise not present.
         */
        boolean hasLostAny(Set<byte[]> buffers) {
            Set<Object> objects = ObjectGraph.identitySet();
            ObjectGraph.fields(design.getClass())
                    .forEach(field -> ObjectGraph.walk(design, field, (place, object) -> objects.add(object)));
            if (objects.containsAll(buffers)) {
                return false;
            }
            boolean mayBeHidden =
                    kernel.tagAccess().anyNonPresent() && objects.stream().anyMatch(ObjectGraph::isOpaque);
            return !mayBeHidden;
        }

        @Override
        public void leakedTags(Consumer<String> report) {
            statics.check();
            parts.forEach(part -> part.leakedTags(report));
            if (leaks != null) {
                boolean trylockHasFailed = locks().rules().hasBeenBusy();
                leaks.check(design, kernel, trylockHasFailed, report);
                // After a failed trylock the design may have deferred its frees, so leftovers prove nothing.
                if (!trylockHasFailed) {
                    leaks.leftOver(design, kernel).forEach(field -> fieldsWithLeftovers.add(field.getName()));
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
         * Records a failure of a method that no step calls, and returns the exception that ends the search. The
         * recorded failure prevents a PASS even if the caller treats that exception as a skipped search.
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
         * Returns the design's state as an array of longs (words), in three sections. First, each of the {@link #parts}
         * that can save itself contributes its length and its words. The copied fields follow. The orders in which
         * locks were taken come last.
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
            int offset = 0;
            try {
                for (DesignHooks part : parts) {
                    if (part.canSave()) {
                        int length = (int) words[offset];
                        int end = offset + 1 + length;
                        part.load(Arrays.copyOfRange(words, offset + 1, end));
                        offset = end;
                    }
                }
            } catch (Throwable e) {
                throw failedOutsideStep("load", e);
            }
            copier().load(Arrays.copyOfRange(words, offset, words.length));
            locks.load(saved);
        }
    }
}
