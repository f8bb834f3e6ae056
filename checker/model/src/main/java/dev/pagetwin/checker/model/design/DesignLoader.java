package dev.pagetwin.checker.model.design;

import dev.pagetwin.checker.model.twin.HangDetector;
import java.io.IOException;
import java.io.InputStream;
import java.net.URL;
import java.net.URLClassLoader;
import java.util.HashSet;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.regex.Pattern;
import org.objectweb.asm.ClassReader;
import org.objectweb.asm.ClassVisitor;
import org.objectweb.asm.ClassWriter;
import org.objectweb.asm.Label;
import org.objectweb.asm.MethodVisitor;
import org.objectweb.asm.Opcodes;
import org.objectweb.asm.Type;

/**
 * Instruments a design's classes for {@linkplain HangDetector#count hang detection}. Delegates other classes to
 * pagetwin's loader.
 */
final class DesignLoader extends URLClassLoader {
    private static final String OWN = "dev.pagetwin.";
    private static final Pattern LOCKS = Pattern.compile(
            "java/util/concurrent/(locks/\\w+\\.lock(Interruptibly)?|Semaphore\\.acquire(Uninterruptibly)?)\\(\\)V");

    /** The classes defined so far. */
    final Set<Class<?>> loaded = ConcurrentHashMap.newKeySet();

    DesignLoader(URL[] classpath) {
        super(classpath, DesignLoader.class.getClassLoader());
    }

    /** @throws ClassNotFoundException if neither the design's class path nor pagetwin's has the class */
    @Override
    protected Class<?> loadClass(String name, boolean resolve) throws ClassNotFoundException {
        if (name.startsWith(OWN) || findResource(file(name)) == null) {
            return super.loadClass(name, resolve);
        }
        synchronized (getClassLoadingLock(name)) {
            Class<?> known = findLoadedClass(name);
            return known == null ? findClass(name) : known;
        }
    }

    /** @throws ClassNotFoundException if the class file is missing or unreadable */
    @Override
    protected Class<?> findClass(String name) throws ClassNotFoundException {
        URL file = findResource(file(name));
        if (file == null) {
            throw new ClassNotFoundException(name);
        }
        try (InputStream in = file.openStream()) {
            byte[] code = counting(in.readAllBytes());
            Class<?> type = defineClass(name, code, 0, code.length);
            loaded.add(type);
            return type;
        } catch (IOException e) {
            throw new ClassNotFoundException(name, e);
        }
    }

    private static String file(String name) {
        return name.replace('.', '/') + ".class";
    }

    private static byte[] counting(byte[] code) {
        try {
            ClassReader reader = new ClassReader(code);
            ClassWriter writer = new ClassWriter(reader, 0);
            reader.accept(new Counting(writer), 0);
            return writer.toByteArray();
        } catch (RuntimeException e) {
            // Invalid or unsupported class file: let the JVM report it.
            return code;
        }
    }

    /** Counts method entries and backward jumps, and makes lock acquisition non-blocking. */
    private static final class Counting extends ClassVisitor {
        Counting(ClassVisitor to) {
            super(Opcodes.ASM9, to);
        }

        @Override
        public MethodVisitor visitMethod(
                int access, String name, String descriptor, String signature, String[] exceptions) {
            MethodVisitor to = super.visitMethod(access, name, descriptor, signature, exceptions);
            return new MethodVisitor(Opcodes.ASM9, to) {
                private final Set<Label> behind = new HashSet<>();

                private void count() {
                    super.visitMethodInsn(
                            Opcodes.INVOKESTATIC, Type.getInternalName(HangDetector.class), "count", "()V", false);
                }

                @Override
                public void visitCode() {
                    super.visitCode();
                    count();
                }

                @Override
                public void visitMethodInsn(int opcode, String owner, String name, String type, boolean inInterface) {
                    if (LOCKS.matcher(owner + "." + name + type).matches()) {
                        super.visitMethodInsn(
                                Opcodes.INVOKESTATIC,
                                Type.getInternalName(HangDetector.class),
                                "lock",
                                "(Ljava/lang/Object;)V",
                                false);
                    } else {
                        super.visitMethodInsn(opcode, owner, name, type, inInterface);
                    }
                }

                @Override
                public void visitLabel(Label label) {
                    behind.add(label);
                    super.visitLabel(label);
                }

                @Override
                public void visitJumpInsn(int opcode, Label to) {
                    if (behind.contains(to)) {
                        count();
                    }
                    super.visitJumpInsn(opcode, to);
                }
            };
        }
    }
}
