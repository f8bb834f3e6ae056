package dev.pagetwin.checker.design.lines;

import dev.pagetwin.impl.arch.Scratch;
import java.lang.reflect.Field;
import java.lang.reflect.Method;
import java.lang.reflect.Modifier;
import java.net.URL;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.TreeSet;
import java.util.function.Function;
import org.checkerframework.checker.nullness.qual.Nullable;
import org.objectweb.asm.Opcodes;
import org.objectweb.asm.Type;
import org.objectweb.asm.tree.AbstractInsnNode;
import org.objectweb.asm.tree.FieldInsnNode;
import org.objectweb.asm.tree.FieldNode;
import org.objectweb.asm.tree.MethodInsnNode;
import org.objectweb.asm.tree.VarInsnNode;

/** Tells from the bytecode which instance fields a design's {@code leakedTags} and properties read, directly or not. */
public final class QueryCode {
    private static final String LEAKED_TAGS = "leakedTags(Ljava/util/function/Consumer;)V";

    private static final int FIRST_PARAMETER = 1;

    /** These overwrite their last argument, so its earlier contents do not matter. */
    private static final Set<String> FILLING_METHODS = Set.of("readTags", "unpack", "expectedTags", "expectedFileTags");

    private final ReachableCode code;
    private final List<DesignMethod> leakedTags;

    /** A field is named like {@code example/Pool.taken}. */
    private final Set<String> readByLeakCheck = new HashSet<>();

    private record Read(ReachableCode.DeclaredField field, boolean isOverwritten) {}

    private QueryCode(ReachableCode code, List<DesignMethod> leakedTags) {
        this.code = code;
        this.leakedTags = leakedTags;
    }

    public static QueryCode analyse(String className, Function<String, @Nullable URL> classpath) {
        String design = className.replace('.', '/');
        ReachableCode code = ReachableCode.read(design, classpath);
        QueryCode queries =
                new QueryCode(code, code.resolve(design, LEAKED_TAGS).toList());
        if (queries.canReportLeaks()) {
            for (Read read : queries.readsOf(queries.leakedTags)) {
                queries.readByLeakCheck.add(
                        read.field().owner() + "." + read.field().node().name);
            }
        }
        return queries;
    }

    /** Whether the design has a {@code leakedTags} that uses its parameter. */
    public boolean canReportLeaks() {
        return leakedTags.stream().anyMatch(QueryCode::usesParameter);
    }

    /** False unless {@link #canReportLeaks}. */
    public boolean leakCheckReads(Field field) {
        return readByLeakCheck.contains(Type.getInternalName(field.getDeclaringClass()) + "." + field.getName());
    }

    /** The names of the {@link Scratch} fields on which the method's answer may depend. */
    public Set<String> scratchReadBy(Method method) {
        String owner = Type.getInternalName(method.getDeclaringClass());
        String signature = method.getName() + Type.getMethodDescriptor(method);
        boolean isStatic = Modifier.isStatic(method.getModifiers());
        DesignMethod.Callee call =
                new DesignMethod.Callee(owner, signature, /* virtual= */ !isStatic, /* deferred= */ false);
        return scratchAmong(readsOf(code.possibleTargets(call).toList()));
    }

    public Set<String> scratchReadByLeakCheck() {
        return scratchAmong(readsOf(leakedTags));
    }

    private static Set<String> scratchAmong(List<Read> reads) {
        Set<String> names = new TreeSet<>();
        Set<String> buffers = new HashSet<>();
        for (Read read : reads) {
            FieldNode field = read.field().node();
            // pagetwin's own stores fill their buffers before each use.
            if (isScratch(field) && !read.field().owner().startsWith("dev/pagetwin/impl/")) {
                (read.isOverwritten() ? buffers : names).add(field.name);
            }
        }
        names.removeAll(buffers);
        return names;
    }

    private static boolean isScratch(FieldNode field) {
        String scratch = Type.getDescriptor(Scratch.class);
        return field.visibleAnnotations != null
                && field.visibleAnnotations.stream().anyMatch(annotation -> annotation.desc.equals(scratch));
    }

    private List<Read> readsOf(List<DesignMethod> methods) {
        List<Read> reads = new ArrayList<>();
        Set<DesignMethod> visited = new HashSet<>();
        Deque<DesignMethod> pending = new ArrayDeque<>(methods);
        while (!pending.isEmpty()) {
            DesignMethod method = pending.remove();
            if (visited.add(method)) {
                method.instructions().forEach(instruction -> addRead(instruction, reads));
                method.allCallees().stream().flatMap(code::possibleTargets).forEach(pending::add);
            }
        }
        return reads;
    }

    private void addRead(AbstractInsnNode instruction, List<Read> reads) {
        if (instruction instanceof FieldInsnNode access && access.getOpcode() == Opcodes.GETFIELD) {
            boolean isOverwritten = access.desc.equals("[B")
                    && access.getNext() instanceof MethodInsnNode call
                    && FILLING_METHODS.contains(call.name);
            code.resolveField(access.owner, access.name).forEach(field -> reads.add(new Read(field, isOverwritten)));
        }
    }

    private static boolean usesParameter(DesignMethod method) {
        return method.instructions().stream()
                .anyMatch(instruction -> instruction instanceof VarInsnNode load
                        && load.getOpcode() == Opcodes.ALOAD
                        && load.var == FIRST_PARAMETER);
    }
}
