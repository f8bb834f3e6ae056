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

/**
 * The source location that a failure's report shows beside a recorded call. The calls go between the kernel and a
 * design, which is the implementation under test. There are two kinds:
 *
 * <ul>
 *   <li>A <em>hook</em> is a method of the design that the kernel calls. The report shows where it is implemented.
 *   <li>A <em>service</em> is a method of the kernel that a hook calls. The report shows the line of the call.
 * </ul>
 *
 * @param text the file and line, such as {@code Pool.java:17}, or a phrase such as "not implemented"
 * @param origin whose code is at the location
 */
record CallSourceLocation(String text, Origin origin) {
    static final CallSourceLocation NOT_IMPLEMENTED = new CallSourceLocation("not implemented", Origin.MISSING);

    /** Stands in for a location that was not looked up, or could not be found. */
    static final CallSourceLocation UNKNOWN = new CallSourceLocation("", Origin.OTHER);

    private static final StackWalker STACK = StackWalker.getInstance(StackWalker.Option.RETAIN_CLASS_REFERENCE);

    /**
     * The first line of the design's implementation of a hook. If the user has not implemented the hook, the result
     * says so, or names the class from which the design inherits it.
     *
     * @param hook the method as the hooks' interface declares it
     */
    static CallSourceLocation ofHook(Class<?> design, Method hook) {
        try {
            Class<?> owner =
                    design.getMethod(hook.getName(), hook.getParameterTypes()).getDeclaringClass();
            if (owner == hook.getDeclaringClass()) {
                // The design only has the interface's default method.
                return NOT_IMPLEMENTED;
            }
            return isUserClass(owner, design)
                    ? new CallSourceLocation(firstLine(owner, hook), Origin.USER)
                    : new CallSourceLocation("inherited from " + owner.getSimpleName(), Origin.INHERITED);
        } catch (NoSuchMethodException e) {
            throw new IllegalStateException(e);
        }
    }

    /** Parses the class file of a class. If the file cannot be found, the result is a node without methods. */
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

    /** The file and first line of the hook in {@code owner}, or only the class's name if the line is unknown. */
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
     * The line from which the running hook calls a service. That is the innermost stack frame in the user's code. An
     * inherited hook may have no such frame, and then the hook's innermost frame is used.
     */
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
     * Returns the stack frames of the running hook, innermost first. Both hooks and services are called through proxies
     * that record the calls. So during a service call, the stack has three parts at its top:
     *
     * <ol>
     *   <li>the frames that record the service call, which are skipped;
     *   <li>the hook's own frames, which are returned;
     *   <li>the frames that record the hook call, at which the search stops.
     * </ol>
     *
     * <p>Frames of the JDK are left out too. They are recognised by being in a named module.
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

    /** Whether a stack frame of this class exists only because calls are recorded. */
    private static boolean isRecorder(String className) {
        return className.startsWith(CallSourceLocation.class.getPackageName()) || className.startsWith("jdk.proxy");
    }

    /** Whether the user has written the class: it is the design's class, or one of the design's helper classes. */
    static boolean isUserClass(Class<?> type, Class<?> design) {
        return type == design || ClassOrigin.isInDesign(type);
    }

    /** Formats a location such as {@code Pool.java:17}. A class file may lack the file's name or the line. */
    static String formatLine(Class<?> type, @Nullable String file, int line) {
        return (file == null ? type.getSimpleName() : file) + (line > 0 ? ":" + line : "");
    }
}
