package dev.pagetwin.checker.design.guard;

import java.io.IOException;
import java.io.InputStream;
import java.util.OptionalInt;
import java.util.function.Consumer;
import java.util.stream.Stream;
import org.objectweb.asm.ClassReader;
import org.objectweb.asm.ClassVisitor;
import org.objectweb.asm.ClassWriter;
import org.objectweb.asm.Handle;
import org.objectweb.asm.Label;
import org.objectweb.asm.MethodVisitor;
import org.objectweb.asm.Opcodes;
import org.objectweb.asm.Type;

/**
 * Rewrites a class of a design or its libraries, so that pagetwin notices exits, hangs and nondeterminism. A class from
 * before Java 7 cannot have {@code invokedynamic}, and passes only through {@link WorkCountingVisitor}.
 */
public final class GuardWriter extends ClassVisitor {
    private static final int MAJOR_VERSION_OFFSET = 6;

    private final ClassReader original;
    private final GuardFinder guards;
    private final Consumer<String> identityHashes;

    private final boolean inLibrary;
    private String sourceFile;
    private int addedLambdas;

    private GuardWriter(ClassReader original, ClassWriter next, ClassLoader loader, Consumer<String> identityHashes) {
        super(Opcodes.ASM9, next);
        this.original = original;
        this.inLibrary = ClassOrigin.loadsLibraries(loader);
        this.guards = new GuardFinder(loader);
        this.identityHashes = identityHashes;
        this.sourceFile = original.getClassName();
    }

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

    OptionalInt findGuard(Handle method) {
        return guards.find(method);
    }

    boolean isInLibrary() {
        return inLibrary;
    }

    String locationOf(int line) {
        return sourceFile + ":" + line;
    }

    void reportIdentityHash(int line) {
        identityHashes.accept(locationOf(line));
    }

    /**
     * Adds a static method that calls {@code method}, and returns its handle. Unlike a method reference, its body has a
     * call that the visitors can redirect.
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
        // The duplicate reference remains as the return value.
        if (method.getTag() == Opcodes.H_NEWINVOKESPECIAL) {
            body.visitTypeInsn(Opcodes.NEW, method.getOwner());
            body.visitInsn(Opcodes.DUP);
        }
        // getOpcode adapts ILOAD to the parameter's type. A long or double takes two locals.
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

    /**
     * Outside the {@code java} packages, reads supertypes from class files: a class cannot be loaded while it is
     * rewritten.
     */
    private record GuardFinder(ClassLoader loader) {
        OptionalInt find(Handle method) {
            for (int i = 0; i < CallGuards.ALL.size(); i++) {
                CallGuard guard = CallGuards.ALL.get(i);
                if (guard.matches(method.getName(), method.getDesc()) && isSubtype(method.getOwner(), guard.type())) {
                    return OptionalInt.of(i);
                }
            }
            return OptionalInt.empty();
        }

        private boolean isSubtype(String name, Class<?> type) {
            try {
                if (name.startsWith("java/")) {
                    return type.isAssignableFrom(
                            Class.forName(name.replace('/', '.'), /* initialize= */ false, loader));
                }
                try (InputStream in = loader.getResourceAsStream(name + ".class")) {
                    if (in == null) {
                        return type == Object.class;
                    }
                    ClassReader file = new ClassReader(in);
                    return isSubtype(file.getSuperName(), type)
                            || Stream.of(file.getInterfaces()).anyMatch(parent -> isSubtype(parent, type));
                }
            } catch (ClassNotFoundException | IOException e) {
                // The JVM reports the missing class if the call is ever made.
                return false;
            }
        }
    }
}
