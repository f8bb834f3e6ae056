package dev.pagetwin.checker.design.trace;

import dev.pagetwin.checker.design.guard.ClassOrigin;
import dev.pagetwin.checker.design.inspect.Inspector;
import dev.pagetwin.checker.design.inspect.graph.ObjectHash;
import dev.pagetwin.checker.model.twin.Compare;
import dev.pagetwin.checker.model.twin.Design;
import dev.pagetwin.checker.model.twin.LiveRun;
import dev.pagetwin.checker.model.twin.RunObserver;
import dev.pagetwin.checker.model.twin.Twin;
import dev.pagetwin.impl.Kernel;
import dev.pagetwin.spec.Bounds;
import dev.pagetwin.spec.op.Op;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.function.Supplier;
import org.objectweb.asm.ClassReader;
import org.objectweb.asm.ClassWriter;
import org.objectweb.asm.MethodTooLargeException;
import org.objectweb.asm.Opcodes;
import org.objectweb.asm.Type;
import org.objectweb.asm.tree.AbstractInsnNode;
import org.objectweb.asm.tree.ClassNode;
import org.objectweb.asm.tree.MethodInsnNode;
import org.objectweb.asm.tree.MethodNode;

/**
 * Finds the line that last changed a field, or anything that it leads to. The field is hashed after each store and each
 * call, which also sees a write through an alias. That is slow, so only a second copy of the design has these probes.
 */
public final class LastWrites {
    /** In objects hashed. A longer run gets no answer. */
    private static final long MAX_COST = 20_000_000;

    private static final ScopedValue<LastWrites> CURRENT = ScopedValue.newInstance();

    private static final StackWalker STACK = StackWalker.getInstance(StackWalker.Option.RETAIN_CLASS_REFERENCE);

    private final List<WatchedField> fields = new ArrayList<>();
    private final Map<String, String> placeByField = new TreeMap<>();

    private int step;
    private long cost;

    /** Hashing a collection may run the design's code, and so its probes. */
    private boolean isHashing;

    private static final class WatchedField {
        final String name;
        final Supplier<ObjectHash> hasher;
        long hash;

        WatchedField(String name, Supplier<ObjectHash> hasher) {
            this.name = name;
            this.hasher = hasher;
            this.hash = hasher.get().value();
        }
    }

    private LastWrites() {}

    /**
     * For each field that the steps change, a text such as "at Pool.java:31, in prepareToSwap() of step 4".
     *
     * @param design its classes must have passed through {@link #withProbes}
     */
    public static Map<String, String> find(Design design, Bounds bounds, List<Op> ops, List<String> fields) {
        Kernel kernel = design.boot(bounds);
        LiveRun run = new LiveRun(new Twin(bounds, kernel, Compare.REFINEMENT, RunObserver.NONE));
        LastWrites writes = new LastWrites();
        fields.forEach(name -> writes.fields.add(new WatchedField(name, Inspector.hasherOf(kernel, name))));
        ScopedValue.where(CURRENT, writes).run(() -> {
            for (Op op : ops) {
                writes.step++;
                run.withReplayLength(ops.size()).take(op);
                writes.noteChanges(/* framesToSkip= */ 0);
            }
        });
        return writes.cost > MAX_COST ? Map.of() : writes.placeByField;
    }

    public static byte[] withProbes(byte[] classFile) {
        ClassNode type = new ClassNode();
        new ClassReader(classFile).accept(type, 0);
        for (MethodNode method : type.methods) {
            for (AbstractInsnNode instruction : method.instructions.toArray()) {
                if (mayWrite(instruction)) {
                    method.instructions.insert(instruction, probe("afterWrite"));
                }
            }
            if (method.instructions.size() > 0) {
                method.instructions.insert(probe("atEntry"));
            }
        }
        ClassWriter writer = new ClassWriter(0);
        type.accept(writer);
        try {
            return writer.toByteArray();
        } catch (MethodTooLargeException _) {
            // The writes of this class then count as those of its caller.
            return classFile;
        }
    }

    private static boolean mayWrite(AbstractInsnNode instruction) {
        int opcode = instruction.getOpcode();
        return opcode == Opcodes.PUTFIELD
                || (opcode >= Opcodes.IASTORE && opcode <= Opcodes.SASTORE)
                || instruction instanceof MethodInsnNode;
    }

    private static MethodInsnNode probe(String name) {
        return new MethodInsnNode(Opcodes.INVOKESTATIC, Type.getInternalName(LastWrites.class), name, "()V");
    }

    /** A probe. */
    public static void afterWrite() {
        if (CURRENT.isBound()) {
            CURRENT.get().noteChanges(/* framesToSkip= */ 0);
        }
    }

    /** A probe. What has changed by now is the work of inherited code or a library, and not of the new method. */
    public static void atEntry() {
        if (CURRENT.isBound()) {
            CURRENT.get().noteChanges(/* framesToSkip= */ 1);
        }
    }

    private void noteChanges(int framesToSkip) {
        if (isHashing || cost > MAX_COST) {
            return;
        }
        isHashing = true;
        try {
            for (WatchedField field : fields) {
                ObjectHash now = field.hasher.get();
                cost += now.cost();
                if (now.value() != field.hash) {
                    field.hash = now.value();
                    placeByField.put(field.name, currentPlace(framesToSkip) + " of step " + step);
                }
            }
        } catch (RuntimeException _) {
            // A collection cannot always be read in the middle of a change. The next probe sees the result.
        } finally {
            isHashing = false;
        }
    }

    private static String currentPlace(int framesToSkip) {
        List<StackWalker.StackFrame> frames =
                STACK.walk(stack -> stack.filter(frame -> ClassOrigin.isInDesign(frame.getDeclaringClass()))
                        .skip(framesToSkip)
                        .toList());
        if (frames.isEmpty()) {
            return "in an inherited hook";
        }
        StackWalker.StackFrame writer = frames.getFirst();
        String line =
                CallSourceLocation.formatLine(writer.getDeclaringClass(), writer.getFileName(), writer.getLineNumber());
        return "at " + line + ", in " + frames.getLast().getMethodName() + "()";
    }
}
