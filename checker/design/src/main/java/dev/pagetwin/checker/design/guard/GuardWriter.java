package dev.pagetwin.checker.design.guard;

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
 * Rewrites one class file of a user's design (the implementation under test) or of its libraries, using ASM. If the
 * rewritten code tries to end the JVM, hangs, or does something nondeterministic, pagetwin notices. Each method passes
 * through three visitors:
 *
 * <ol>
 *   <li>{@link CallGuardingVisitor} redirects dangerous calls to guards. A <em>guard</em> ({@link CallGuard}) is code
 *       that runs in place of a JDK method such as {@code System.exit}. The redirected call is an
 *       {@code invokedynamic} instruction. This visitor also makes {@code new Random()}, {@code System.in} and the like
 *       end the test with a message.
 *   <li>{@link MonitorReportingVisitor} reports each use of {@code synchronized} to pagetwin's checks of locking.
 *       Libraries skip this visitor.
 *   <li>{@link WorkCountingVisitor} makes the method count its loop iterations and returns, to detect hangs.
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
    /** Receives the file and line of each call that may return an identity hash code, which differs from run to run. */
    private final Consumer<String> identityHashes;

    /** Whether the class belongs to a library, and not to the design itself. */
    private final boolean inLibrary;
    /** The name of the class's source file, for messages; the class's name if the class file does not record it. */
    private String sourceFile;
    /** The number of methods that {@link #addLambda} has added, which makes their names unique. */
    private int addedLambdas;

    private GuardWriter(ClassReader original, ClassWriter next, ClassLoader loader, Consumer<String> identityHashes) {
        super(Opcodes.ASM9, next);
        this.original = original;
        this.inLibrary = ClassOrigin.loadsLibraries(loader);
        this.guards = new GuardFinder(loader);
        this.identityHashes = identityHashes;
        this.sourceFile = original.getClassName();
    }

    /**
     * Returns the rewritten class file.
     *
     * @param loader the class loader that will define the class
     * @param identityHashes receives the file and line of each call that may return an identity hash code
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
        boolean allowsInvokeDynamic = original.readUnsignedShort(MAJOR_VERSION_OFFSET) >= Opcodes.V1_7;
        if (!allowsInvokeDynamic) {
            return counting;
        }
        // The lock checks cover only the design's own use of synchronized, not a library's.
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
     * Replaces a method reference such as {@code Math::random} with a lambda such as {@code () -> Math.random()}. A
     * method reference has no call instruction that could be redirected to a guard, but the lambda does. The lambda's
     * body is added to the class as a static method, which passes through the same visitors as all other methods.
     * Returns the handle of the added method.
     *
     * @param method the method or constructor that the reference names
     * @param descriptor the descriptor of the added method
     * @param enclosingMethod the name of the method that contains the reference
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
        // The zeros are placeholders: ASM computes the real sizes.
        body.visitMaxs(/* maxStack= */ 0, /* maxLocals= */ 0);
        body.visitEnd();
        boolean inInterface = (original.getAccess() & Opcodes.ACC_INTERFACE) != 0;
        return new Handle(Opcodes.H_INVOKESTATIC, original.getClassName(), name, descriptor, inInterface);
    }
}
