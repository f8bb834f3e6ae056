package dev.pagetwin.checker.design.trace;

import dev.pagetwin.checker.design.lines.ClassBytes;
import dev.pagetwin.checker.model.twin.Compare;
import dev.pagetwin.impl.Kernel;
import dev.pagetwin.spec.Bounds;
import dev.pagetwin.spec.op.Op;
import java.io.PrintStream;
import java.net.URL;
import java.util.List;
import org.checkerframework.checker.nullness.qual.MonotonicNonNull;
import org.objectweb.asm.ClassReader;
import org.objectweb.asm.ClassWriter;
import org.objectweb.asm.Opcodes;
import org.objectweb.asm.Type;
import org.objectweb.asm.tree.ClassNode;
import org.objectweb.asm.tree.InsnList;
import org.objectweb.asm.tree.LdcInsnNode;
import org.objectweb.asm.tree.MethodInsnNode;
import org.objectweb.asm.tree.MethodNode;

/**
 * Loads a second copy of {@code impl} with a probe in each method, and of the modules that use it. The copy that
 * searches stays as fast as it is.
 */
public final class ProbedImplLoader extends ClassLoader {
    private static final String IMPL = Kernel.class.getPackageName() + ".";

    private static final List<String> COPIED =
            List.of(IMPL, "dev.pagetwin.checker.model.", "dev.pagetwin.checker.design.");

    private static @MonotonicNonNull ProbedImplLoader instance;

    private ProbedImplLoader() {
        super(ProbedImplLoader.class.getClassLoader());
    }

    /** @throws IllegalStateException if the replay itself goes wrong */
    public static synchronized List<String> classesOfLastStep(
            String design, Bounds bounds, Compare compare, List<Op> ops) {
        if (instance == null) {
            instance = new ProbedImplLoader();
        }
        // The copy would leave its own filter of a design's output in place.
        PrintStream out = System.out;
        PrintStream err = System.err;
        try {
            Object classes = instance.loadClass(ProbedImplRun.class.getName())
                    .getMethod("classesOfLastStep", String.class, Bounds.class, String.class, List.class)
                    .invoke(ProbedImplRun.class, design, bounds, compare.name(), ops);
            return classes instanceof List<?> names
                    ? names.stream().map(String::valueOf).toList()
                    : List.of();
        } catch (ReflectiveOperationException e) {
            throw new IllegalStateException("cannot tell which classes the step has run", e);
        } finally {
            System.setOut(out);
            System.setErr(err);
        }
    }

    /** @throws ClassNotFoundException if the parent has no such class file */
    @Override
    protected Class<?> loadClass(String name, boolean resolve) throws ClassNotFoundException {
        if (COPIED.stream().noneMatch(name::startsWith)) {
            return super.loadClass(name, resolve);
        }
        synchronized (getClassLoadingLock(name)) {
            Class<?> loaded = findLoadedClass(name);
            if (loaded != null) {
                return loaded;
            }
            URL file = getResource(name.replace('.', '/') + ".class");
            if (file == null) {
                throw new ClassNotFoundException(name);
            }
            // Only the checker calls the view, also in the middle of a step.
            boolean isProbed = name.startsWith(IMPL) && !name.equals(IMPL + "KernelView");
            byte[] code = isProbed ? withProbes(name, ClassBytes.read(file)) : ClassBytes.read(file);
            return defineClass(name, code, 0, code.length, ProbedImplLoader.class.getProtectionDomain());
        }
    }

    private static byte[] withProbes(String name, byte[] classFile) {
        ClassNode type = new ClassNode();
        new ClassReader(classFile).accept(type, /* parsingOptions= */ 0);
        String topLevelName = name.replaceFirst("\\$.*", "");
        for (MethodNode method : type.methods) {
            // The checker sets the listener around a bulk call.
            if (method.instructions.size() > 0 && !method.name.equals("setListener")) {
                InsnList probe = new InsnList();
                probe.add(new LdcInsnNode(topLevelName));
                probe.add(new MethodInsnNode(
                        Opcodes.INVOKESTATIC,
                        Type.getInternalName(ProbedImplRun.class),
                        "enters",
                        "(Ljava/lang/String;)V"));
                method.instructions.insert(probe);
            }
        }
        ClassWriter writer = new ClassWriter(ClassWriter.COMPUTE_MAXS);
        type.accept(writer);
        return writer.toByteArray();
    }
}
