package dev.pagetwin.checker.design.inspect;

import dev.pagetwin.checker.common.result.BadInput;
import dev.pagetwin.checker.common.stop.Unsupported;
import dev.pagetwin.checker.design.inspect.graph.ReflectedClasses;
import dev.pagetwin.checker.design.lines.LeakCheckCode;
import dev.pagetwin.impl.Kernel;
import dev.pagetwin.impl.arch.Always;
import dev.pagetwin.impl.arch.ArchHooks;
import dev.pagetwin.impl.arch.DesignHooks;
import dev.pagetwin.impl.arch.Sometimes;
import java.lang.reflect.Field;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Comparator;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CopyOnWriteArraySet;
import java.util.function.Supplier;
import java.util.stream.Stream;
import org.checkerframework.checker.nullness.qual.Nullable;

/**
 * Analyses the class of a user's design (the implementation under test) once, and then watches each instance that runs.
 * Its main task is to find memory leaks. There is one inspector for a design, which all threads share.
 *
 * <ol>
 *   <li>The constructor refuses a design whose static fields change, and finds the design's own properties (its
 *       {@code @Always} and {@code @Sometimes} methods). It also runs <em>trials</em>, which swap many pages out and
 *       free them again. From these it learns the {@link LeakRule}: how many Java objects may remain in each field once
 *       swap is empty.
 *   <li>{@link #attach} wraps the design of each booted kernel in an {@link InspectedDesign}, which applies that rule.
 *   <li>After all runs, the inspector supplies the text of the result. {@link #notes} and
 *       {@link #minorUntestedParts} accompany a PASS, whereas any {@link #untestedParts} prevent a PASS.
 * </ol>
 */
public final class Inspector {
    /** Creates a new instance of the design. */
    private final Supplier<DesignHooks> designFactory;

    private final DesignAnalysis analysis;
    private final LeakCheckGaps leakCheckGaps;

    /**
     * The names of the fields with leftovers. Leftovers are objects that remain after a run has freed all pages, in a
     * part of a field that was empty in all trials. So it is unknown whether they are leaked or pooled.
     */
    private final Set<String> fieldsWithLeftovers = new CopyOnWriteArraySet<>();

    /**
     * Messages about failures of the design outside any kernel step, such as in its {@code save} method. No sequence of
     * steps reproduces these failures, so they are reported through {@link #untestedParts}.
     */
    private final Set<String> failuresOutsideSteps = new CopyOnWriteArraySet<>();

    /**
     * Inspects a design, which takes up to a few seconds.
     *
     * @param designFactory creates an instance
     * @param loadedClasses a live view of the loaded classes of the design and of its libraries
     * @param learnsLeaks whether to learn the leak rule, which runs the design on many swap-outs
     * @param triesLocks whether the design uses trylocks. If so, some trials make them fail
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
        StaticStateCheck statics = new StaticStateCheck(loadedClasses);
        statics.requireUnchanged();
        DesignHooks sample = designFactory.get();
        PropertyMethods always = new PropertyMethods(sample.getClass(), Always.class);
        PropertyMethods sometimes = new PropertyMethods(sample.getClass(), Sometimes.class);
        List<Field> copiedFields = findFieldsToCopy(sample);
        boolean savesTags = sample instanceof ArchHooks;
        LeakRule leakRule = learnsLeaks && savesTags
                ? LeakRuleLearner.learn(() -> (ArchHooks) designFactory.get(), triesLocks, failuresOutsideSteps::add)
                : null;
        this.leakCheckGaps =
                new LeakCheckGaps(sample.getClass(), leakRule, new OwnLeakCheck(leakCheck), fieldsWithLeftovers);
        // Check again, now that learning has run the design's code.
        statics.requireUnchanged();
        List<Class<?>> userClasses = loadedClasses.stream()
                .sorted(Comparator.comparing(Class::getName))
                .toList();
        this.analysis = new DesignAnalysis(statics, userClasses, always, sometimes, copiedFields, leakRule);
    }

    /**
     * The fields that pagetwin must copy when an exhaustive search saves a state. If the design's {@code canSave} is
     * false, these are all its fields. Otherwise its {@code save} is trusted to cover the fields of its own class and
     * of the superclasses, so only the fields of subclasses remain.
     */
    private static List<Field> findFieldsToCopy(DesignHooks design) {
        try {
            Class<?> declarerOfSave =
                    design.canSave() ? design.getClass().getMethod("save").getDeclaringClass() : Object.class;
            return ReflectedClasses.fields(design.getClass()).stream()
                    // Leave out the fields of declarerOfSave and of its superclasses.
                    .filter(field -> !field.getDeclaringClass().isAssignableFrom(declarerOfSave))
                    .toList();
        } catch (NoSuchMethodException e) {
            throw new IllegalStateException(e);
        }
    }

    /**
     * Takes over the saving and checking of a design in a kernel that has just booted.
     *
     * @param services the kernel's objects to which the design may refer. They are not copied with the design
     */
    public void attach(Kernel kernel, DesignHooks design, List<Object> services) {
        InspectedDesign inspected =
                new InspectedDesign(analysis, fieldsWithLeftovers, failuresOutsideSteps, kernel, design, services);
        kernel.setDesignState(inspected);
        kernel.tagAccess().buffers().findLostBuffersBy(inspected::hasLostAnyBuffer);
        // To simulate a race, the kernel shows a hook stale page flags until the hook takes a lock. The kernel cannot
        // see the design's own Java locks, so it watches for a change of this hash.
        kernel.tagAccess().staleFlags().watch(() -> LockStateHash.hash(design, analysis.userClasses()));
    }

    /**
     * Looks for a field that would keep an exhaustive search from ending, such as a counter. A field that leaks grows
     * for ever too, but is ignored here, since the search stops as soon as it finds the leak.
     *
     * @return the field's name, or null if there is none
     */
    public @Nullable String findEndlessField() {
        if (!(designFactory.get() instanceof ArchHooks design)) {
            return null;
        }
        List<Field> candidates = new ArrayList<>(analysis.copiedFields());
        LeakRule leakRule = analysis.leakRule();
        if (leakRule != null) {
            candidates.removeAll(leakRule.fieldsLeakingInTrials());
        }
        return EndlessFieldFinder.find(design, candidates, failuresOutsideSteps::add);
    }

    /** The names of the design's {@link Sometimes} methods. */
    public List<String> conditionsToReach() {
        return analysis.sometimesMethods().names();
    }

    /** The notes to print with a PASS. They say where leaks were looked for, and name the design's own properties. */
    public List<String> notes() {
        LeakRule leakRule = analysis.leakRule();
        List<String> notes = new ArrayList<>(
                leakRule == null
                        ? List.of("the design saves no tags, so no leaks were looked for in its fields")
                        : leakRule.notes());
        notes.addAll(minorUntestedParts());
        List<String> propertyNames = Stream.concat(
                        analysis.alwaysMethods().names().stream(), analysis.sometimesMethods().names().stream())
                .toList();
        if (!propertyNames.isEmpty()) {
            notes.add("the design's own properties: " + String.join(", ", propertyNames));
        }
        return notes;
    }

    /**
     * The names of the fields that still held objects after a run had freed all pages, and that may thus leak. The set
     * is mutable: if the runs are spread over a cluster, the coordinating process adds the names that its workers have
     * found.
     */
    public Set<String> fieldsWithLeftovers() {
        return fieldsWithLeftovers;
    }

    /**
     * The leaks that a PASS does not rule out, for the "not tested" list that is printed with it. These are the
     * {@link #knownLeaks}, and leaks in the fields that only the design's own {@code leakedTags} has checked.
     */
    public List<String> minorUntestedParts() {
        List<String> remarks = new ArrayList<>();
        List<Field> checkedOnlyByDesign = leakCheckGaps.fieldsCheckedOnlyByDesign();
        if (!checkedOnlyByDesign.isEmpty()) {
            remarks.add("leaks in " + LeakRule.names(checkedOnlyByDesign) + " that the design's leakedTags misses");
        }
        remarks.addAll(knownLeaks());
        return remarks;
    }

    /** A single line that names the fields that have leaked in a trial; an empty list if no field has leaked. */
    public List<String> knownLeaks() {
        LeakRule leakRule = analysis.leakRule();
        if (leakRule == null || leakRule.fieldsLeakingInTrials().isEmpty()) {
            return List.of();
        }
        return List.of("a leak in " + LeakRule.names(leakRule.fieldsLeakingInTrials()) + ", which shows with "
                + SwapWorkload.PAGES + " pages in swap");
    }

    /**
     * The reasons why the design cannot pass: its failures outside any step, and the fields that nothing checks for
     * leaks.
     */
    public List<String> untestedParts() {
        List<String> untested = new ArrayList<>(failuresOutsideSteps);
        untested.addAll(leakCheckGaps.describeUncheckedFields());
        return untested;
    }

    /** The code that the design must add for its leaks to be judged; empty if it needs none. */
    public List<String> adviceForUntestedParts() {
        return leakCheckGaps.adviceForUncheckedFields();
    }
}
