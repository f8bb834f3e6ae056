package dev.pagetwin.checker.design.lines;

import java.io.IOException;
import java.io.Serializable;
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

/** Measures with JaCoCo which lines of a design have run. Each load of a design has its own. Thread-safe. */
public final class LineCoverage {
    public interface Loader {
        LineCoverage lineCoverage();
    }

    /** The stack slots that {@link #emitProbeLookup}'s code needs: one for the class, and two for its id, a long. */
    private static final int PROBE_LOOKUP_STACK = 3;

    private final Map<Long, ExecutionData> probes = new HashMap<>();

    private final Map<String, byte[]> instrumented = new HashMap<>();

    private final List<ReachableCode.ClassFile> classes = new ArrayList<>();

    private final Set<DesignMethod> testable = new HashSet<>();

    private final Set<String> calledSignatures = new HashSet<>();

    private final Set<String> calledByHooks = new HashSet<>();

    /** The internal names of the classes of which the reachable code creates instances. */
    private final Set<String> instantiated = new HashSet<>();

    private final List<String> problems = new ArrayList<>();

    /** Call this before any of the design's classes is loaded. */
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
     * An instrumented class calls this before its first line runs.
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

    public synchronized byte[] withProbes(String className, byte[] classFile) {
        return instrumented.getOrDefault(className, classFile);
    }

    /** {@code signature} is a regular expression for a name and descriptor. True if some code could not be read. */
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

    public synchronized List<String> classNames() {
        return classes.stream().map(file -> file.type().name.replace('/', '.')).toList();
    }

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
     * Adds the hits of a copy of the same design in another class loader.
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

    /** Says how many lines ran, and which did not. Call this only when no thread runs the design. */
    public synchronized List<String> notes() {
        ExecutionDataStore store = new ExecutionDataStore();
        probes.values().forEach(store::put);
        LineCoverageNotes lines = new LineCoverageNotes(testable, store);
        classes.forEach(lines::addClass);
        return Stream.concat(lines.notes().stream(), problems.stream()).toList();
    }

    /** The probes that a worker's copy of a design has hit, by JaCoCo's checksum of each class file. */
    public record LineHits(Map<Long, BitSet> probes) implements Serializable {}
}
