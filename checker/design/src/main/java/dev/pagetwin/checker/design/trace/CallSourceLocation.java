package dev.pagetwin.checker.design.trace;

import dev.pagetwin.checker.design.guard.ClassOrigin;
import dev.pagetwin.checker.model.code.TracedCall.Origin;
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

/** Where a hook is implemented, or a service is called: {@code Pool.java:17}, or a phrase such as "not implemented". */
record CallSourceLocation(String text, Origin origin) {
    static final CallSourceLocation NOT_IMPLEMENTED = new CallSourceLocation("not implemented", Origin.MISSING);

    static final CallSourceLocation UNKNOWN = new CallSourceLocation("", Origin.OTHER);

    private static final StackWalker STACK = StackWalker.getInstance(StackWalker.Option.RETAIN_CLASS_REFERENCE);

    static CallSourceLocation ofHook(Class<?> design, Method hook) {
        try {
            Class<?> owner =
                    design.getMethod(hook.getName(), hook.getParameterTypes()).getDeclaringClass();
            if (owner == hook.getDeclaringClass()) {
                return NOT_IMPLEMENTED;
            }
            return isUserClass(owner, design)
                    ? new CallSourceLocation(firstLine(owner, hook), Origin.USER)
                    : new CallSourceLocation("inherited from " + owner.getSimpleName(), Origin.INHERITED);
        } catch (NoSuchMethodException e) {
            throw new IllegalStateException(e);
        }
    }

    /** A class whose file cannot be found gives a node without methods. */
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

    /** The innermost frame in the user's code or, if an inherited hook has none, the hook's innermost frame. */
    static CallSourceLocation ofCaller(Class<?> design) {
        List<StackWalker.StackFrame> frames = STACK.walk(CallSourceLocation::framesOfRunningHook);
        for (StackWalker.StackFrame frame : frames) {
            if (isUserClass(frame.getDeclaringClass(), design)) {
                return ofFrame(frame, Origin.USER);
            }
        }
        return frames.isEmpty() ? UNKNOWN : ofFrame(frames.get(0), Origin.OTHER);
    }

    /**
     * Innermost first. The hook's frames lie between those that record the service call and those that record the hook
     * call. Frames of the JDK, which are in named modules, are left out.
     */
    private static List<StackWalker.StackFrame> framesOfRunningHook(Stream<StackWalker.StackFrame> stack) {
        return stack.dropWhile(frame -> isRecorder(frame.getClassName()))
                .takeWhile(frame -> !isRecorder(frame.getClassName()))
                .filter(frame -> !frame.getDeclaringClass().getModule().isNamed())
                .toList();
    }

    private static CallSourceLocation ofFrame(StackWalker.StackFrame frame, Origin origin) {
        return new CallSourceLocation(
                formatLine(frame.getDeclaringClass(), frame.getFileName(), frame.getLineNumber()), origin);
    }

    private static boolean isRecorder(String className) {
        return className.startsWith(CallSourceLocation.class.getPackageName()) || className.startsWith("jdk.proxy");
    }

    static boolean isUserClass(Class<?> type, Class<?> design) {
        return type == design || ClassOrigin.isInDesign(type);
    }

    /** A class file may lack the file's name or the line. */
    static String formatLine(Class<?> type, @Nullable String file, int line) {
        return (file == null ? type.getSimpleName() : file) + (line > 0 ? ":" + line : "");
    }
}
