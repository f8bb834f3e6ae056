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
 * <p>The constructor refuses a design whose static fields change ({@link StaticState}), finds the design's properties,
 * and learns where the design keeps the memory tags of swapped-out pages. The properties are its {@code @Always}
 * methods (invariants) and {@code @Sometimes} methods (conditions that some run should reach). To learn about the tags,
 * {@link LeakRule} runs <em>workloads</em>, which swap many pages out and watch which fields grow and shrink.
 *
 * <p>{@link #attach} then gives each booted kernel a wrapper of its design. The wrapper checks for leaks, evaluates the
 * properties, and saves and loads the design's state for an exhaustive search.
 *
 * <p>The other public methods supply text for the verdict. Anything in {@link #untested} prevents a PASS. The
 * {@link #notes} and the {@link #reservations} (caveats about leaks) do not prevent a PASS, and are printed with it.
 *
 * <p>A design can also report its leaks itself, in its method {@code leakedTags}. That is needed for a <em>pool</em>: a
 * field that keeps unused objects for reuse, which from outside look like leaked objects.
 */
public final class Inspector {
    /**
     * The number of swap-outs in {@link #findEndlessField}. A field with a new value after each of them is taken to be
     * unbounded.
     */
    private static final int ENDLESS_TEST_ROUNDS = 1_100;

    /** Creates a new instance of the design. */
    private final Supplier<DesignHooks> designFactory;

    /** Throws if a static field of the design has changed. All instances would share such a field. */
    private final StaticState statics;

    /** The user's classes that were loaded by the end of the analysis, sorted by name. */
    private final List<Class<?>> classes;

    private final PropertyMethods always;
    private final PropertyMethods sometimes;

    /** Null if the design has no hooks for saving tags, or was loaded without running the workloads. */
    private final @Nullable LeakRule leakRule;

    private final Class<?> designClass;

    /** Tells which fields the design's own {@code leakedTags} covers. */
    private final OwnLeakCheck ownLeakCheck;

    /**
     * The names of the fields with leftovers. Leftovers are objects that remain after a run has freed all pages, in a
     * part of a field that no workload has used. They may be leaked or pooled.
     */
    private final Set<String> fieldsWithLeftovers = new CopyOnWriteArraySet<>();

    /**
     * Messages about failures of the design outside any kernel step, such as in its {@code save} method. No sequence of
     * steps reproduces these failures, so they are reported through {@link #untested}.
     */
    private final Set<String> failures = new CopyOnWriteArraySet<>();

    /** The fields that pagetwin copies by reflection, because the design's own {@code save} does not cover them. */
    private final List<Field> copiedFields;

    /**
     * Inspects a design, which takes up to a few seconds.
     *
     * @param designFactory creates an instance
     * @param loadedClasses a live view of the user's classes that are loaded
     * @param learnsLeaks whether to run the workloads that show where the design keeps tags
     * @param triesLocks whether the design uses trylocks, so that the workloads must also let those fail
     * @param leakCheck the analysis of the bytecode of the design's {@code leakedTags}
     * @throws Unsupported if the design has static state
     * @throws BadInput if one of its properties is malformed
     */
    public Inspector(
            Supplier<DesignHooks> designFactory,
            Collection<Class<?>> loadedClasses,
            boolean learnsLeaks,
            boolean triesLocks,
            LeakCheckCode leakCheck) {
        this.designFactory = designFactory;
        this.statics = new StaticState(loadedClasses);
        statics.check();
        DesignHooks sample = designFactory.get();
        this.always = new PropertyMethods(sample.getClass(), Always.class);
        this.sometimes = new PropertyMethods(sample.getClass(), Sometimes.class);
        this.copiedFields = findFieldsToCopy(sample);
        this.designClass = sample.getClass();
        this.leakRule = learnsLeaks && sample instanceof ArchHooks
                ? LeakRule.learn(() -> (ArchHooks) designFactory.get(), triesLocks, failures::add)
                : null;
        this.ownLeakCheck = new OwnLeakCheck(leakCheck);
        // Check again, now that the workloads have run the design's code.
        statics.check();
        this.classes = loadedClasses.stream()
                .sorted(Comparator.comparing(Class::getName))
                .toList();
    }

    /**
     * The fields that pagetwin must copy itself. If the design has no {@code save} method, these are all its fields. A
     * {@code save} method is trusted to cover the fields of its own class and of the superclasses, so only the fields
     * of subclasses remain.
     */
    private static List<Field> findFieldsToCopy(DesignHooks design) {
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
                leakRule == null
                        ? List.of("the design saves no tags, so no leaks were looked for in its fields")
                        : leakRule.notes());
        notes.addAll(reservations());
        List<String> propertyNames = Stream.concat(always.names().stream(), sometimes.names().stream())
                .toList();
        if (!propertyNames.isEmpty()) {
            notes.add("the design's own properties: " + String.join(", ", propertyNames));
        }
        return notes;
    }

    /** The fields in which the {@link LeakRule} cannot tell a leak from a pool, including the fields with leftovers. */
    private List<Field> fieldsWithPossibleLeaks() {
        Set<Field> pools = leakRule == null ? Set.of() : leakRule.unjudged();
        return ObjectGraph.fields(designClass).stream()
                .filter(field -> pools.contains(field) || fieldsWithLeftovers.contains(field.getName()))
                .sorted(Comparator.comparing(Field::getName))
                .toList();
    }

    /**
     * The fields in which nothing would notice a leak: neither the {@link LeakRule} nor the design's
     * {@code leakedTags}.
     */
    private List<Field> uncheckedFields() {
        return ownLeakCheck.uncovered(designClass, fieldsWithPossibleLeaks());
    }

    /**
     * The names of the fields in which runs have left objects behind. The set is mutable: if the runs are spread over a
     * cluster, the coordinating process adds the names that its workers have found.
     */
    public Set<String> fieldsWithLeftovers() {
        return fieldsWithLeftovers;
    }

    /** The leaks that a PASS does not rule out, for its "not tested" list. */
    public List<String> reservations() {
        List<String> reservations = new ArrayList<>();
        // In these fields only the design's own leakedTags looks for leaks, and that method may be wrong.
        List<Field> judgedByDesign = new ArrayList<>(fieldsWithPossibleLeaks());
        judgedByDesign.removeAll(uncheckedFields());
        if (!judgedByDesign.isEmpty()) {
            reservations.add("leaks in " + LeakRule.names(judgedByDesign) + " that the design's leakedTags misses");
        }
        reservations.addAll(knownLeaks());
        return reservations;
    }

    /** A single line that names the fields that have leaked in the workloads; an empty list if no field has leaked. */
    public List<String> knownLeaks() {
        if (leakRule == null || leakRule.leaking().isEmpty()) {
            return List.of();
        }
        return List.of("a leak in " + LeakRule.names(leakRule.leaking()) + ", which shows with " + SwapWorkload.PAGES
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
                    + designClass.getSimpleName());
        }
        return untested;
    }

    /** The code that the design must add for its leaks to be judged; empty if it needs none. */
    public List<String> remedy() {
        List<Field> uncheckedFields = uncheckedFields();
        return uncheckedFields.isEmpty()
                ? List.of()
                : OwnLeakCheck.template(designClass, LeakRule.names(uncheckedFields));
    }

    /**
     * Looks for a field that would keep an exhaustive search from ending, such as a counter. The test swaps one page
     * out and in many times. A field is endless if it never repeats a value. A field that leaks does not count, since
     * the search stops as soon as it finds the leak.
     *
     * @return the field's name, or null if there is none
     */
    public @Nullable String findEndlessField() {
        if (!(designFactory.get() instanceof ArchHooks design)) {
            return null;
        }
        List<Field> fields = new ArrayList<>(copiedFields);
        if (leakRule != null) {
            fields.removeAll(leakRule.leaking());
        }
        Map<Field, Set<Long>> hashesSeen = new LinkedHashMap<>();
        try {
            SwapWorkload.Variant variant = new SwapWorkload.Variant(
                    /* shmem= */ false,
                    SwapWorkload.ReleasePath.FAULT,
                    SwapWorkload.TagKind.RANDOM,
                    SwapWorkload.SMALL_PAGE_GRANULES);
            SwapWorkload workload = new SwapWorkload(design, variant, /* pages= */ 1, /* seed= */ 0);
            for (int round = 0; round < ENDLESS_TEST_ROUNDS; round++) {
                // Every round uses the same tags, so a design with finitely many states must repeat itself.
                workload.reseed(0);
                workload.uncountedRound(/* firstVa= */ 0, /* firstSlot= */ 0, /* pages= */ 1);
                for (Field field : fields) {
                    long hash = ObjectGraph.hash(ObjectGraph.read(field, design), design);
                    hashesSeen.computeIfAbsent(field, key -> new HashSet<>()).add(hash);
                }
            }
        } catch (Throwable e) {
            failures.add("within " + ENDLESS_TEST_ROUNDS + " swap-outs of one page the design fails, "
                    + Thrown.describe(Thrown.caught(e)));
            return null;
        }
        return hashesSeen.entrySet().stream()
                .filter(entry -> entry.getValue().size() == ENDLESS_TEST_ROUNDS)
                .map(entry -> entry.getKey().getName())
                .findFirst()
                .orElse(null);
    }

    /**
     * Takes over the saving and checking of a design in a kernel that has just booted.
     *
     * @param services the kernel's objects to which the design may refer. They are not copied with the design
     */
    public void attach(Kernel kernel, DesignHooks design, List<Object> services) {
        InspectedDesign inspected = new InspectedDesign(kernel, design, services);
        kernel.setDesignState(inspected);
        kernel.tagAccess().findLostBuffersBy(inspected::hasLostAny);
        // The kernel may let a hook read stale page flags, as in a race, unless the hook has taken a lock of its own. A
        // change of this hash of the design's fields and locks tells the kernel that the hook may have done so.
        kernel.tagAccess().staleFlags().watch(() -> LockState.hash(design, classes));
    }

    /** The wrapper through which the checker saves, loads and queries one instance of the design. */
    private final class InspectedDesign implements DesignHooks, OwnProperties {
        private final Kernel kernel;
        private final DesignHooks design;
        private final List<Object> services;

        /**
         * The objects whose state is saved and checked. The first is the design. If the design has no hooks for saving
         * tags, the kernel uses pagetwin's reference hooks instead, and those are the second part.
         */
        private final List<DesignHooks> parts;

        /** Tracks the design's Java locks, and the order in which they were taken. */
        private final DesignLocks locks;
        /** Copies the {@link #copiedFields}. Null until the state is first saved or loaded. */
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
         * Whether the design has lost one of its tag buffers, the memory that it has allocated for saved tags. As in
         * kmemleak, a buffer is lost if no field leads to it. There is one exception. If the design has an opaque
         * object, which reflection cannot search, the buffer may be inside that object. The buffer then counts as lost
         * only when no page is swapped out or migrating, since no buffer is needed then.
         */
        boolean hasLostAny(Set<byte[]> buffers) {
            Set<Object> reachable = ObjectGraph.identitySet();
            ObjectGraph.fields(design.getClass())
                    .forEach(field -> ObjectGraph.walk(design, field, (place, object) -> reachable.add(object)));
            if (reachable.containsAll(buffers)) {
                return false;
            }
            boolean mayBeHidden =
                    kernel.tagAccess().anyNonPresent() && reachable.stream().anyMatch(ObjectGraph::isOpaque);
            return !mayBeHidden;
        }

        /** Reports the leaks that the design finds itself, and then the leaks that the {@link LeakRule} finds. */
        @Override
        public void leakedTags(Consumer<String> report) {
            statics.check();
            parts.forEach(part -> part.leakedTags(report));
            if (leakRule != null) {
                boolean trylockHasFailed = locks().rules().hasBeenBusy();
                leakRule.check(design, kernel, trylockHasFailed, report);
                // After a failed trylock the design may have deferred its frees, so leftovers prove nothing.
                if (!trylockHasFailed) {
                    leakRule.leftOver(design, kernel).forEach(field -> fieldsWithLeftovers.add(field.getName()));
                }
            }
        }

        /** The names of the {@code @Always} methods that fail in this state of the specification. */
        @Override
        public List<String> broken(Machine machine) {
            return always.failing(design, machine);
        }

        /**
         * Whether each {@code @Sometimes} method holds in this state of the specification, by name.
         *
         * @throws Unsupported if a method does not return
         */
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
         * Whether the design's state is being saved in this kernel. That is false until the first {@link #save}, which
         * an exhaustive search calls at boot. Random tests never call {@code save}, so they also work for a design that
         * cannot be copied.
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
         * that can save itself contributes its length and its words. The copied fields follow. Last comes the record of
         * which lock was taken while which other lock was held, for the detection of deadlocks.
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

        /**
         * Restores a state that {@link #save} has returned.
         *
         * @throws Unsupported if the design has state that cannot be copied, such as a superclass from the JDK
         */
        @Override
        public void load(long[] saved) {
            // Cut off the last section, which locks.load reads below.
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
