package dev.pagetwin.checker.design.trace;

import dev.pagetwin.checker.model.code.TracedCall;
import dev.pagetwin.checker.model.guard.CodeOrigin;
import java.io.IOException;
import java.io.InputStream;
import java.io.UncheckedIOException;
import java.lang.reflect.Method;
import java.util.List;
import java.util.stream.Stream;
import org.checkerframework.checker.nullness.qual.Nullable;
import org.objectweb.asm.ClassReader;
import org.objectweb.asm.Type;
import org.objectweb.asm.tree.AbstractInsnNode;
import org.objectweb.asm.tree.ClassNode;
import org.objectweb.asm.tree.LineNumberNode;
import org.objectweb.asm.tree.MethodNode;

/**
 * A position in the source: where a hook is implemented, or where it calls a service. A hook is a method of the design
 * under test that the kernel calls, and a service is a method of the kernel that a hook calls.
 *
 * @param text the file and line, or why there is none
 * @param byUser whether the code is the user's, and not inherited from pagetwin
 */
record CallSourceLocation(String text, boolean byUser) {
    static final CallSourceLocation NOT_IMPLEMENTED =
            new CallSourceLocation(TracedCall.NOT_IMPLEMENTED, /* byUser= */ false);

    /** The place of a call that was recorded without details. */
    static final CallSourceLocation UNKNOWN = new CallSourceLocation("", /* byUser= */ false);

    private static final StackWalker STACK = StackWalker.getInstance(StackWalker.Option.RETAIN_CLASS_REFERENCE);

    /** The first line of the design's implementation of a hook. */
    static CallSourceLocation ofHook(Class<?> design, Method hook) {
        try {
            Class<?> owner =
                    design.getMethod(hook.getName(), hook.getParameterTypes()).getDeclaringClass();
            if (owner == hook.getDeclaringClass()) {
                return NOT_IMPLEMENTED;
            }
            return isUserClass(owner, design)
                    ? new CallSourceLocation(firstLine(owner, hook), /* byUser= */ true)
                    : new CallSourceLocation(TracedCall.INHERITED + owner.getSimpleName(), /* byUser= */ false);
        } catch (NoSuchMethodException e) {
            throw new IllegalStateException(e);
        }
    }

    /** The bytecode of a class. It has no methods if its loader does not give its file. */
    static ClassNode readBytecode(Class<?> owner) {
        ClassNode type = new ClassNode();
        try (InputStream in = owner.getResourceAsStream("/" + Type.getInternalName(owner) + ".class")) {
            if (in != null) {
                new ClassReader(in).accept(type, ClassReader.SKIP_FRAMES);
            }
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
        return type;
    }

    private static String firstLine(Class<?> owner, Method hook) {
        ClassNode type = readBytecode(owner);
        for (MethodNode method : type.methods) {
            if (method.name.equals(hook.getName()) && method.desc.equals(Type.getMethodDescriptor(hook))) {
                for (AbstractInsnNode instruction : method.instructions) {
                    if (instruction instanceof LineNumberNode number) {
                        return formatLine(owner, type.sourceFile, number.line);
                    }
                }
            }
        }
        return owner.getSimpleName();
    }

    /**
     * The line from which the running hook calls a service: the innermost stack frame in the user's code, or simply the
     * innermost frame if the whole hook is inherited.
     */
    static CallSourceLocation ofCaller(Class<?> design) {
        List<StackWalker.StackFrame> frames = STACK.walk(CallSourceLocation::framesOfRunningHook);
        for (StackWalker.StackFrame frame : frames) {
            if (isUserClass(frame.getDeclaringClass(), design)) {
                return ofFrame(frame, /* byUser= */ true);
            }
        }
        return frames.isEmpty() ? UNKNOWN : ofFrame(frames.get(0), /* byUser= */ false);
    }

    /**
     * From the top, the stack has the service's recording proxy, the hook's own frames, and the hook's recording proxy.
     * Returns the middle part, without the JDK's frames, which are in named modules.
     */
    private static List<StackWalker.StackFrame> framesOfRunningHook(Stream<StackWalker.StackFrame> stack) {
        return stack.dropWhile(frame -> isRecorder(frame.getClassName()))
                .takeWhile(frame -> !isRecorder(frame.getClassName()))
                .filter(frame -> !frame.getDeclaringClass().getModule().isNamed())
                .toList();
    }

    private static CallSourceLocation ofFrame(StackWalker.StackFrame frame, boolean byUser) {
        return new CallSourceLocation(
                formatLine(frame.getDeclaringClass(), frame.getFileName(), frame.getLineNumber()), byUser);
    }

    /** Whether a stack frame of this class exists only because calls are recorded. */
    private static boolean isRecorder(String className) {
        return className.startsWith(CallSourceLocation.class.getPackageName()) || className.startsWith("jdk.proxy");
    }

    static boolean isUserClass(Class<?> type, Class<?> design) {
        return type == design || CodeOrigin.isInDesign(type);
    }

    /** A place as text, such as {@code Pool.java:17}. A class file may lack the file's name or the line. */
    static String formatLine(Class<?> type, @Nullable String file, int line) {
        return (file == null ? type.getSimpleName() : file) + (line > 0 ? ":" + line : "");
    }
}
