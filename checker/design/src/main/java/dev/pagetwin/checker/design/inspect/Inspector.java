package dev.pagetwin.checker.design.inspect;

import dev.pagetwin.checker.common.result.BadInput;
import dev.pagetwin.checker.common.stop.Unsupported;
import dev.pagetwin.checker.design.inspect.graph.ObjectGraph;
import dev.pagetwin.checker.design.inspect.graph.ObjectHash;
import dev.pagetwin.checker.design.inspect.graph.ReflectedClasses;
import dev.pagetwin.checker.design.lines.LineCoverage;
import dev.pagetwin.checker.design.lines.QueryCode;
import dev.pagetwin.checker.model.twin.ModelSize;
import dev.pagetwin.impl.Kernel;
import dev.pagetwin.impl.QueryWatch;
import dev.pagetwin.impl.arch.Always;
import dev.pagetwin.impl.arch.ArchHooks;
import dev.pagetwin.impl.arch.DesignHooks;
import dev.pagetwin.impl.arch.PageTableHooks;
import dev.pagetwin.impl.arch.Sometimes;
import dev.pagetwin.spec.Bounds;
import java.lang.reflect.Field;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Comparator;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentSkipListSet;
import java.util.concurrent.Semaphore;
import java.util.concurrent.locks.Lock;
import java.util.concurrent.locks.ReadWriteLock;
import java.util.concurrent.locks.StampedLock;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.function.Supplier;
import java.util.stream.Stream;
import org.checkerframework.checker.nullness.qual.Nullable;

/** What is known of a design's class, and what the runs have found in its instances. All threads share it. */
public final class Inspector {
    /** The calls for memory that the garbage collector does not free. */
    private static final String NATIVE_ALLOCATIONS =
            "(ofConfined|ofShared|global)\\(\\).*/Arena;|allocateMemory\\(J\\)J";

    final StaticStateCheck statics;
    final PropertyMethods always;
    final PropertyMethods sometimes;
    final DesignFields fields;
    final FieldValues values;
    final boolean hasLeakedTags;
    final Set<String> scratchReadByLeakCheck;
    final boolean canShowStaleTags;

    /** The design's own classes, and those of its libraries that an instance needs. Sorted, as workers must agree. */
    final List<Class<?>> userClasses;

    private final Class<?> type;
    private final Set<String> fieldsWithLeftovers = new ConcurrentSkipListSet<>();

    /** Faults that no sequence of steps reproduces, such as a failure in {@code save}. */
    private final Set<String> faults = new ConcurrentSkipListSet<>();

    /**
     * @param loadedClasses a live view of the loaded classes of the design and of its libraries
     * @throws Unsupported if the design has static state
     * @throws BadInput if one of its properties is malformed
     */
    public Inspector(DesignHooks sample, Collection<Class<?>> loadedClasses, LineCoverage bytecode, QueryCode queries) {
        this.type = sample.getClass();
        this.statics = new StaticStateCheck(loadedClasses);
        statics.requireUnchanged();
        this.always = new PropertyMethods(type, Always.class, queries);
        this.sometimes = new PropertyMethods(type, Sometimes.class, queries);
        this.fields = DesignFields.of(type, queries);
        this.values = new FieldValues(DesignSnapshots.copiedFields(sample));
        this.hasLeakedTags = DesignFields.declarerOf(type, "leakedTags", Consumer.class) != DesignHooks.class;
        this.scratchReadByLeakCheck = queries.scratchReadByLeakCheck();
        this.canShowStaleTags = StaleTags.canBeShownIn(bytecode);
        this.userClasses = loadedClasses.stream()
                .sorted(Comparator.comparing(Class::getName))
                .toList();
        if (!ReflectedClasses.hasOnlyReadableFields(type) && !queries.canReportLeaks()) {
            faults.add(
                    "leaks in the superclass " + ReflectedClasses.jdkBase(type).getName()
                            + " cannot be seen; keep that in a field, or add a leakedTags");
        }
        if (bytecode.hooksMayCall(NATIVE_ALLOCATIONS) && !queries.canReportLeaks()) {
            faults.add("leaks of native memory cannot be seen; use Arena.ofAuto(), or count it in a leakedTags");
        }
        // An object that a hook creates may be gone again at every empty state, so ask the code.
        List<Class<?>> mayBeCreated =
                userClasses.stream().filter(bytecode::mayCreate).toList();
        faults.addAll(always.neverCalledInPartsOf(sample, mayBeCreated));
        faults.addAll(sometimes.neverCalledInPartsOf(sample, mayBeCreated));
    }

    public void attach(
            Kernel kernel, Bounds bounds, DesignHooks design, List<Object> services, boolean failsOnLeftovers) {
        QueryWatch watch = fields.state().isEmpty()
                ? QueryWatch.NONE
                : new FieldWatch(design, fields.state(), ModelSize.isLarge(bounds), this::refuse);
        kernel.watchQueries(
                design instanceof ArchHooks ? watch : QueryWatch.NONE,
                design instanceof PageTableHooks ? watch : QueryWatch.NONE);
        InspectedDesign inspected = new InspectedDesign(this, kernel, design, services, watch, failsOnLeftovers);
        kernel.setDesignState(inspected);
        kernel.tagAccess().buffers().findLostBuffersBy(inspected.leakRule::hasLostAnyBuffer);
        // To simulate a race, the kernel shows a hook stale page flags until the hook takes a lock. The kernel cannot
        // see the design's own Java locks, so it watches for a change of this hash.
        kernel.tagAccess().staleFlags().watch(() -> LockStateHash.hash(design, userClasses));
    }

    /** Records a fault, since the exception that ends the search might on its own count only as a skip. */
    Unsupported refuse(String fault) {
        faults.add(fault);
        return new Unsupported(type.getName() + ": " + fault);
    }

    public List<String> conditionsToReach() {
        return sometimes.names();
    }

    public List<String> conditionsWithoutScratch() {
        return sometimes.namesWithoutScratch();
    }

    /** The methods that an exhaustive search does not call, in words. */
    public List<String> scratchReaders() {
        List<String> readers = new ArrayList<>(always.describeScratchReaders());
        readers.addAll(sometimes.describeScratchReaders());
        if (!scratchReadByLeakCheck.isEmpty()) {
            readers.add(PropertyMethods.describeScratchReader("leakedTags", scratchReadByLeakCheck));
        }
        return readers;
    }

    /**
     * Gives the current hash of a field of the design in this kernel.
     *
     * @param name one of {@link #fieldsWithLeftovers}
     */
    public static Supplier<ObjectHash> hasherOf(Kernel kernel, String name) {
        InspectedDesign inspected = (InspectedDesign) kernel.designState();
        List<FieldChain> chains = inspected.leakRule.fieldsNamed(name);
        return () -> {
            @Nullable Object[] values = new Object[chains.size()];
            for (int i = 0; i < values.length; i++) {
                values[i] = chains.get(i).read(inspected.design());
            }
            return ObjectHash.exact(values, inspected.design());
        };
    }

    public @Nullable String fieldWithMostValues() {
        return values.mostVaried();
    }

    public List<String> notes() {
        List<String> notes = new ArrayList<>();
        List<Field> compared = new ArrayList<>(fields.state());
        compared.removeAll(fields.ownLeakCheck());
        if (!compared.isEmpty()) {
            notes.add("leaks were looked for in these fields: " + DesignFields.names(compared));
        }
        notes.addAll(declaredFields());
        List<String> properties = Stream.concat(always.names().stream(), sometimes.names().stream())
                .toList();
        if (!properties.isEmpty()) {
            notes.add("the design's own properties: " + String.join(", ", properties));
        }
        return notes;
    }

    /** The fields that have broken the {@code LeakRule}. A cluster's driver adds those of its workers. */
    public Set<String> fieldsWithLeftovers() {
        return fieldsWithLeftovers;
    }

    /** The fields for which the author answers, as a PASS lists them. */
    public List<String> declaredFields() {
        List<String> remarks = new ArrayList<>();
        if (!fields.ownLeakCheck().isEmpty()) {
            remarks.add(
                    "leaks in " + DesignFields.names(fields.ownLeakCheck()) + " that the design's leakedTags misses");
        }
        List<Field> scratch = Stream.concat(
                        Stream.of(type), userClasses.stream().filter(ReflectedClasses::isUserClass))
                .flatMap(owner -> ReflectedClasses.fields(owner).stream())
                .filter(ReflectedClasses::isScratch)
                .distinct()
                .toList();
        if (!scratch.isEmpty()) {
            remarks.add("@Scratch " + DesignFields.names(scratch));
        }
        return remarks;
    }

    /** The reasons why the design cannot pass. */
    public List<String> untestedParts() {
        List<String> untested = new ArrayList<>(faults);
        if (!fieldsWithLeftovers.isEmpty()) {
            untested.add("leaks in " + String.join(", ", fieldsWithLeftovers)
                    + " cannot be judged: not as at boot once all pages are freed");
        }
        return untested;
    }

    public List<String> linesToAdd() {
        String advice = """
                If those steps should have freed or undone that, it is a leak: fix the hook that misses it.
                If the field is a statistic or a scratch buffer, put this before it:
                    @dev.pagetwin.impl.arch.Scratch
                """;
        String addMethod = """
                If it is a pool or a cache, add this to %1$s, and count in the field itself:
                    @Override
                    public void leakedTags(java.util.function.Consumer<String> report) {
                        int taken = ...;  // what %2$s holds and cannot reuse now
                        int needed = ...; // what pages need: ask env().slotFree(slot) or env().pte(mm, va)
                        if (taken > needed) report.accept((taken - needed) + " entries of %2$s");
                    }
                """;
        String extendMethod = """
                If it belongs to a pool or a cache, check %2$s in the leakedTags of %1$s too.
                That method answers only for the fields that it reads.
                """;
        boolean hasOwnMethod = fields.queries().canReportLeaks()
                && DesignFields.declarerOf(type, "leakedTags", Consumer.class) == type;
        return (advice + (hasOwnMethod ? extendMethod : addMethod))
                .formatted(type.getSimpleName(), String.join(", ", fieldsWithLeftovers))
                .lines()
                .toList();
    }

    /**
     * Hashes all that a design could use as a lock: monitors, JDK locks, and field values, which may hold a lock bit.
     * The kernel shows a hook stale page flags ({@code StaleTagFlags}) until this hash changes.
     */
    private static final class LockStateHash {
        private static final int PRIME = 1_000_003;

        private LockStateHash() {}

        static long hash(Object design, List<Class<?>> classes) {
            List<Object> objects = new ArrayList<>(classes);
            objects.add(design);
            List<Field> fields = new ArrayList<>(ReflectedClasses.fields(design.getClass()));
            // A statistic is no lock, and counting must not hide the race.
            fields.removeIf(ReflectedClasses::isScratch);
            classes.forEach(type -> fields.addAll(ReflectedClasses.staticFields(type)));
            fields.forEach(field -> ObjectGraph.walk(design, field, object -> objects.add(object)));
            long hash = 0;
            for (Object object : objects) {
                hash = hash * PRIME + valueOf(object);
                hash = hash * PRIME + Boolean.hashCode(Thread.holdsLock(object));
            }
            return hash;
        }

        /** The JDK's locks have no common method that tells their state, but each prints it. */
        private static long valueOf(Object object) {
            boolean isLock = object.getClass().getPackageName().equals(Lock.class.getPackageName());
            return isLock ? object.toString().hashCode() : ObjectHash.shallow(object);
        }
    }

    /** Ends the run if a method changes a field while the checker calls it, which could hide a bug. */
    private static final class FieldWatch implements QueryWatch {
        /**
         * A large machine has many queries in a step, and large fields, so it hashes only this many objects for each.
         */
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

    /**
     * Refuses a design whose static fields change: one run would affect another, and a search could not save and
     * restore them. Thread-safe.
     */
    static final class StaticStateCheck {
        private final Collection<Class<?>> loadedClasses;

        private final Set<Class<?>> watchedClasses = new HashSet<>();

        /** The hash of each static field's contents when its class was first seen. */
        private final Map<Field, Long> initialHashes = new LinkedHashMap<>();

        /**
         * @param loadedClasses a live view of the design's and its libraries' classes, since more may load at any time
         */
        StaticStateCheck(Collection<Class<?>> loadedClasses) {
            this.loadedClasses = loadedClasses;
        }

        /** @throws Unsupported if a static field has changed since its class was first seen, or holds a refused lock */
        synchronized void requireUnchanged() {
            for (Class<?> type : loadedClasses) {
                boolean isNewClass = watchedClasses.add(type);
                if (isNewClass) {
                    ReflectedClasses.staticFields(type).forEach(StaticStateCheck::refuseSharedLocks);
                    ReflectedClasses.staticFields(type).forEach(field -> initialHashes.put(field, hash(field)));
                }
            }
            initialHashes.forEach((field, initial) -> {
                if (hash(field) != initial) {
                    throw changeError(field);
                }
            });
        }

        /**
         * Refuses a static semaphore, read-write lock or stamped lock. Nobody can ask which thread holds it, so a
         * harmless wait for another thread of the search would look like a deadlock.
         */
        private static void refuseSharedLocks(Field field) {
            ObjectGraph.walk(field.getDeclaringClass(), field, object -> {
                if (object instanceof Semaphore || object instanceof ReadWriteLock || object instanceof StampedLock) {
                    throw changeError(field);
                }
            });
        }

        private static long hash(Field field) {
            return ObjectHash.exact(ReflectedClasses.read(field, field.getDeclaringClass()), /* design= */ null)
                    .value();
        }

        private static Unsupported changeError(Field field) {
            return new Unsupported(
                    field.getDeclaringClass().getName() + "." + field.getName()
                            + ": this static field changes; keep all state in instance fields, since each run has its own design");
        }
    }
}
