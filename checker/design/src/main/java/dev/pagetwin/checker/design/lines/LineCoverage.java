package dev.pagetwin.checker.design.lines;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.URL;
import java.util.ArrayList;
import java.util.BitSet;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.function.Function;
import java.util.regex.Pattern;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.checkerframework.checker.nullness.qual.Nullable;
import org.jacoco.core.data.ExecutionData;
import org.jacoco.core.data.ExecutionDataStore;
import org.jacoco.core.instr.Instrumenter;
import org.objectweb.asm.MethodVisitor;
import org.objectweb.asm.Opcodes;
import org.objectweb.asm.Type;

/**
 * Measures which lines of a design (the user's implementation under test) have run, with the JaCoCo library. Each time
 * that pagetwin loads a design, the design gets its own class loader and its own instance of this class. Thread-safe.
 *
 * <p>JaCoCo gives each class an array of booleans, called <em>probes</em>. It instruments the class's code so that a
 * probe is set whenever execution passes a certain point. The measurement has four stages:
 *
 * <ol>
 *   <li>{@link #instrumentReachableClasses} inserts the probes into the user's classes that the design can reach.
 *   <li>The design's class loader gets those class files from {@link #withProbes}.
 *   <li>At run time, each class fetches its array from {@link #probesOf}.
 *   <li>{@link #notes} turns the arrays into messages that name the lines that never ran.
 * </ol>
 */
public final class LineCoverage {
    /** The class loader of a design, through which its classes find their probes. */
    public interface Loader {
        /** The coverage of the classes that this loader defines. */
        LineCoverage lineCoverage();
    }

    /** The stack slots that {@link #emitProbeLookup}'s code needs: one for the class, and two for its id, a long. */
    private static final int PROBE_LOOKUP_STACK = 3;

    /** The probes of each class, by JaCoCo's id of the class. */
    private final Map<Long, ExecutionData> probes = new HashMap<>();

    /** The class files with probes, by the full name of the class. */
    private final Map<String, byte[]> instrumented = new HashMap<>();

    /** The original class files of the instrumented classes. */
    private final List<ReachableCode.ClassFile> classes = new ArrayList<>();

    /** The methods whose lines are expected to run. */
    private final Set<DesignMethod> testable = new HashSet<>();

    /** The name and descriptor of each method that the design's code calls. */
    private final Set<String> calledSignatures = new HashSet<>();

    /** The signatures that the hooks may call. */
    private final Set<String> calledByHooks = new HashSet<>();

    /** The internal names of the classes of which the reachable code creates instances. */
    private final Set<String> instantiated = new HashSet<>();

    /** Messages about class files that could not be read or instrumented. */
    private final List<String> problems = new ArrayList<>();

    /**
     * Instruments a design's class, and the user's other classes that it uses. Call this before any of them is loaded.
     *
     * @param className the full name of the design's class
     * @param classpath finds the file of one of the user's classes, by its full name
     */
    public synchronized void instrumentReachableClasses(String className, Function<String, @Nullable URL> classpath) {
        String design = className.replace('.', '/');
        ReachableCode code;
        try {
            code = ReachableCode.read(design, classpath);
        } catch (UncheckedIOException | IllegalArgumentException | IndexOutOfBoundsException e) {
            problems.add("cannot tell which lines ran: a class file cannot be read, " + e.getMessage());
            return;
        }
        testable.addAll(TestableMethods.find(design, code));
        for (DesignMethod method : code.methods()) {
            method.allCallees().forEach(callee -> calledSignatures.add(callee.signature()));
        }
        findCallsOfHooks();
        instantiated.addAll(code.instantiated());
        code.classes().forEach(this::instrument);
    }

    private void findCallsOfHooks() {
        // These are names, so that the lambdas within such a method are left out too.
        Set<String> noHooks = new HashSet<>(Set.of("leakedTags"));
        for (DesignMethod method : testable) {
            boolean isDead = method.isHelper() && !calledSignatures.contains(method.signature());
            if (method.isProperty() || isDead) {
                noHooks.add(method.sourceName());
            }
        }
        testable.stream()
                .filter(method -> !noHooks.contains(method.sourceName()))
                .forEach(method -> method.allCallees().forEach(callee -> calledByHooks.add(callee.signature())));
    }

    private void instrument(ReachableCode.ClassFile file) {
        String name = file.type().name.replace('/', '.');
        try {
            instrumented.put(name, new Instrumenter(this::emitProbeLookup).instrument(file.bytes(), name));
            classes.add(file);
        } catch (IOException e) {
            problems.add("cannot tell which lines of " + name + " ran: "
                    + Objects.requireNonNullElse(e.getCause(), e).getMessage());
        }
    }

    /**
     * JaCoCo calls this method for each class that it instruments. The method allocates the class's probes, and emits
     * the bytecode for the call {@code LineCoverage.probesOf(TheClass.class, classId)}.
     *
     * @return the number of stack slots that the emitted bytecode needs
     */
    private int emitProbeLookup(long classId, String className, int probeCount, MethodVisitor code) {
        probes.putIfAbsent(classId, new ExecutionData(classId, className, probeCount));
        code.visitLdcInsn(Type.getObjectType(className));
        code.visitLdcInsn(classId);
        code.visitMethodInsn(
                Opcodes.INVOKESTATIC,
                Type.getInternalName(LineCoverage.class),
                "probesOf",
                "(Ljava/lang/Class;J)[Z",
                /* isInterface= */ false);
        return PROBE_LOOKUP_STACK;
    }

    /**
     * Returns the probes of an instrumented class. The class itself calls this method, before its first line runs.
     *
     * @throws IllegalStateException if the class's loader has no probes for the class
     */
    public static boolean[] probesOf(Class<?> type, long classId) {
        ExecutionData data = type.getClassLoader() instanceof Loader loader
                ? loader.lineCoverage().dataOf(classId)
                : null;
        if (data == null) {
            throw new IllegalStateException(type + " has no probes");
        }
        return data.getProbes();
    }

    private synchronized @Nullable ExecutionData dataOf(long classId) {
        return probes.get(classId);
    }

    /** Returns the instrumented version of a class file, or {@code classFile} itself if there is no such version. */
    public synchronized byte[] withProbes(String className, byte[] classFile) {
        return instrumented.getOrDefault(className, classFile);
    }

    /**
     * Whether the design's code may call a method whose name and descriptor match a regular expression. If some of the
     * code could not be read, the answer is true.
     */
    public synchronized boolean mayCall(String signature) {
        return calledSignatures.stream().anyMatch(Pattern.compile(signature).asMatchPredicate()) || !problems.isEmpty();
    }

    /** Like {@link #mayCall}, but leaves out overridden methods, and those that only the checker calls. */
    public synchronized boolean hooksMayCall(String signature) {
        return calledByHooks.stream().anyMatch(Pattern.compile(signature).asMatchPredicate()) || !problems.isEmpty();
    }

    public synchronized boolean mayCreate(Class<?> type) {
        return instantiated.contains(type.getName().replace('.', '/'));
    }

    /** The design's own classes that its code can reach. */
    public synchronized List<String> classNames() {
        return classes.stream().map(file -> file.type().name.replace('/', '.')).toList();
    }

    /** The probes that were hit so far. */
    public synchronized LineHits hits() {
        Map<Long, BitSet> hits = new HashMap<>();
        probes.forEach((classId, data) -> {
            BitSet hit = new BitSet();
            IntStream.range(0, data.getProbes().length)
                    .filter(probe -> data.getProbes()[probe])
                    .forEach(hit::set);
            hits.put(classId, hit);
        });
        return new LineHits(hits);
    }

    /**
     * Adds the hits of another copy of the same design, which another class loader has loaded.
     *
     * @throws IllegalArgumentException if that copy has other class files
     */
    public synchronized void merge(LineHits hits) {
        for (Map.Entry<Long, BitSet> hit : hits.probes().entrySet()) {
            ExecutionData data = probes.get(hit.getKey());
            if (data == null) {
                throw new IllegalArgumentException("the hits are from another build of the design");
            }
            hit.getValue().stream().forEach(probe -> data.getProbes()[probe] = true);
        }
    }

    /**
     * The messages to print when the design has passed its test: how many lines ran, and which did not. Call this only
     * when no thread runs the design.
     */
    public synchronized List<String> notes() {
        ExecutionDataStore store = new ExecutionDataStore();
        probes.values().forEach(store::put);
        LineCoverageNotes lines = new LineCoverageNotes(testable, store);
        classes.forEach(lines::addClass);
        return Stream.concat(lines.notes().stream(), problems.stream()).toList();
    }
}
