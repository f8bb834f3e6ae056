package dev.pagetwin.checker.design.guard;

import dev.pagetwin.checker.model.guard.CodeOrigin;
import java.util.OptionalInt;
import java.util.function.Consumer;
import org.objectweb.asm.ClassReader;
import org.objectweb.asm.ClassVisitor;
import org.objectweb.asm.ClassWriter;
import org.objectweb.asm.Handle;
import org.objectweb.asm.Label;
import org.objectweb.asm.MethodVisitor;
import org.objectweb.asm.Opcodes;
import org.objectweb.asm.Type;

/**
 * Rewrites one class file of a design (a user's implementation under test) or of its libraries, with the ASM library.
 * The aim is that the design cannot end the JVM, hang, or behave differently from run to run unnoticed. Each method
 * passes through three visitors:
 *
 * <ol>
 *   <li>{@link CallGuardingVisitor} redirects calls to guards. A <em>guard</em> ({@link CallGuard}) is code that runs
 *       in place of a JDK method such as {@code System.exit}. The call becomes an {@code invokedynamic}, which
 *       {@link CallGuards#link} connects to the guard. This visitor also inserts <em>refusals</em>. A refusal is a call
 *       that ends the test with a message. It is placed before {@code new Random()}, {@code System.in} and the like.
 *   <li>{@link MonitorReportingVisitor} reports each use of {@code synchronized} to pagetwin's checks of locking.
 *       Libraries skip this visitor.
 *   <li>{@link WorkCountingVisitor} counts the method's work, to detect hangs.
 * </ol>
 *
 * <p>A class file from before Java 7 cannot have {@code invokedynamic}, and passes only through
 * {@link WorkCountingVisitor}.
 */
public final class GuardWriter extends ClassVisitor {
    /** The position of the major version in a class file. */
    private static final int MAJOR_VERSION_OFFSET = 6;

    private final ClassReader original;
    private final GuardFinder guards;
    /** Gets the file and line of each call that may return an identity hash code. */
    private final Consumer<String> identityHashes;

    private final boolean inLibrary;
    /** The name of the class's source file, for messages; the class's name if the class file does not record it. */
    private String sourceFile;
    /** The number of methods that {@link #addLambda} has added, which makes their names unique. */
    private int addedLambdas;

    private GuardWriter(ClassReader original, ClassWriter next, ClassLoader loader, Consumer<String> identityHashes) {
        super(Opcodes.ASM9, next);
        this.original = original;
        this.inLibrary = CodeOrigin.LIBRARY_LOADER.equals(loader.getName());
        this.guards = new GuardFinder(loader);
        this.identityHashes = identityHashes;
        this.sourceFile = original.getClassName();
    }

    /**
     * Returns the rewritten class file.
     *
     * @param identityHashes gets the file and line of each call that may return an identity hash code
     */
    public static byte[] rewrite(byte[] classFile, ClassLoader loader, Consumer<String> identityHashes) {
        ClassReader reader = new ClassReader(classFile);
        ClassWriter writer = new ClassWriter(reader, ClassWriter.COMPUTE_MAXS);
        reader.accept(new GuardWriter(reader, writer, loader, identityHashes), /* parsingOptions= */ 0);
        return writer.toByteArray();
    }

    @Override
    public void visitSource(String source, String debug) {
        sourceFile = source;
        super.visitSource(source, debug);
    }

    @Override
    public MethodVisitor visitMethod(
            int access, String name, String descriptor, String signature, String[] exceptions) {
        // Each visitor passes its output to the next one, so the chain is built from its end.
        MethodVisitor counting =
                new WorkCountingVisitor(super.visitMethod(access, name, descriptor, signature, exceptions));
        boolean hasInvokeDynamic = original.readUnsignedShort(MAJOR_VERSION_OFFSET) >= Opcodes.V1_7;
        if (!hasInvokeDynamic) {
            return counting;
        }
        // The lock checks cover only the user's monitors, not the monitors inside a library.
        MethodVisitor locking = inLibrary
                ? counting
                : new MonitorReportingVisitor(counting, original.getClassName(), sourceFile, access, name, descriptor);
        return new CallGuardingVisitor(locking, this, name);
    }

    /** The index of a method's guard in {@link CallGuards#ALL}, if it has a guard. */
    OptionalInt findGuard(Handle method) {
        return guards.find(method);
    }

    boolean isInLibrary() {
        return inLibrary;
    }

    /** A line of this class for messages, such as {@code Pool.java:17}. */
    String locationOf(int line) {
        return sourceFile + ":" + line;
    }

    /** Reports a line that may use an identity hash code. */
    void reportIdentityHash(int line) {
        identityHashes.accept(locationOf(line));
    }

    /**
     * Adds a static method to the class, and returns the new method's handle. Its body only calls the given method
     * or constructor. The new method passes through the same visitors as all others.
     *
     * @param enclosingMethod the name of the method in whose source the lambda stands
     * @param line the source line to which the lambda's code is attributed
     */
    @SuppressWarnings("nullness:argument") // ASM takes null for no signature and no exceptions
    Handle addLambda(Handle method, String descriptor, String enclosingMethod, int line) {
        // The name of an added method must not contain the angle brackets of <init> and <clinit>.
        String name = "lambda$" + enclosingMethod.replaceAll("[<>]", "") + "$guarded" + addedLambdas++;
        MethodVisitor body = visitMethod(
                Opcodes.ACC_PRIVATE | Opcodes.ACC_STATIC | Opcodes.ACC_SYNTHETIC,
                name,
                descriptor,
                /* signature= */ null,
                /* exceptions= */ null);
        Label start = new Label();
        body.visitCode();
        body.visitLabel(start);
        body.visitLineNumber(line, start);
        // For a constructor, create the object first. The duplicate reference remains as the return value.
        if (method.getTag() == Opcodes.H_NEWINVOKESPECIAL) {
            body.visitTypeInsn(Opcodes.NEW, method.getOwner());
            body.visitInsn(Opcodes.DUP);
        }
        // Push all parameters. getOpcode adapts ILOAD to the parameter's type. A long or double takes two locals.
        int local = 0;
        for (Type parameter : Type.getArgumentTypes(descriptor)) {
            body.visitVarInsn(parameter.getOpcode(Opcodes.ILOAD), local);
            local += parameter.getSize();
        }
        body.visitMethodInsn(
                AsmHandles.invokeOpcode(method),
                method.getOwner(),
                method.getName(),
                method.getDesc(),
                method.isInterface());
        body.visitInsn(Type.getReturnType(descriptor).getOpcode(Opcodes.IRETURN));
        // ASM computes the real sizes.
        body.visitMaxs(0, 0);
        body.visitEnd();
        boolean inInterface = (original.getAccess() & Opcodes.ACC_INTERFACE) != 0;
        return new Handle(Opcodes.H_INVOKESTATIC, original.getClassName(), name, descriptor, inInterface);
    }
}
