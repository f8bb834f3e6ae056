package dev.pagetwin.checker.design.lines;

import java.net.URL;
import java.util.HashSet;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.function.Function;
import java.util.stream.Stream;
import org.checkerframework.checker.nullness.qual.Nullable;
import org.objectweb.asm.ClassReader;
import org.objectweb.asm.tree.ClassNode;
import org.objectweb.asm.tree.FieldNode;

/**
 * Finds the methods that a design can reach, in the user's class files and without loading them. If an object is
 * created, all its instance methods count, since the JDK or pagetwin may call any. Classes have internal names, such as
 * {@code example/BySlot}, and signatures are such as {@code save()[J}.
 */
final class ReachableCode {
    record ClassFile(byte[] bytes, ClassNode type) {}

    record DeclaredField(String owner, FieldNode node) {}

    /** Finds the class file for a name such as {@code example.BySlot}; gives null if the class is not the user's. */
    private final Function<String, @Nullable URL> classpath;

    /** The value is empty for a class that is not the user's. */
    private final Map<String, Optional<ClassFile>> files = new TreeMap<>();

    private final Set<DesignMethod> methods = new LinkedHashSet<>();

    private final Set<String> instantiated = new HashSet<>();

    private ReachableCode(Function<String, @Nullable URL> classpath) {
        this.classpath = classpath;
    }

    static ReachableCode read(String design, Function<String, @Nullable URL> classpath) {
        ReachableCode code = new ReachableCode(classpath);
        code.markInstantiated(design);
        code.publicConstructors(design).forEach(code::markReachable);
        return code;
    }

    Set<DesignMethod> methods() {
        return methods;
    }

    Set<String> instantiated() {
        return instantiated;
    }

    List<DesignMethod> publicConstructors(String type) {
        return declaredIn(type).filter(DesignMethod::isPublicConstructor).toList();
    }

    List<ClassFile> classes() {
        return methods.stream()
                .map(method -> method.owner().name)
                .distinct()
                .flatMap(name -> findClassFile(name).stream())
                .toList();
    }

    Stream<DesignMethod> declaredAndInheritedMethods(String type) {
        return Stream.concat(declaredIn(type), supertypes(type).flatMap(this::declaredAndInheritedMethods));
    }

    /** The receiver of a virtual call may be of any instantiated subtype. */
    Stream<DesignMethod> possibleTargets(DesignMethod.Callee callee) {
        if (!callee.virtual()) {
            return resolve(callee.owner(), callee.signature());
        }
        Stream<DesignMethod> implementations = instantiated.stream()
                .filter(type -> isSubtype(type, callee.owner()))
                .flatMap(type -> resolve(type, callee.signature()));
        // javac also uses a virtual call for a private method, although such a method cannot be overridden.
        Stream<DesignMethod> privateTarget =
                resolve(callee.owner(), callee.signature()).filter(DesignMethod::isPrivate);
        return Stream.concat(privateTarget, implementations);
    }

    /** Empty if the method is not in the user's code. */
    Stream<DesignMethod> resolve(String type, String signature) {
        return declaredAndInheritedMethods(type)
                .filter(method -> method.signature().equals(signature))
                .limit(1);
    }

    /** An instruction names a field by its receiver's type, which may inherit it. Empty if it is not the user's. */
    Stream<DeclaredField> resolveField(String type, String name) {
        Stream<DeclaredField> declared = findClassFile(type).stream()
                .flatMap(file -> file.type().fields.stream())
                .filter(field -> field.name.equals(name))
                .map(field -> new DeclaredField(type, field));
        return Stream.concat(declared, supertypes(type).flatMap(parent -> resolveField(parent, name)))
                .limit(1);
    }

    private boolean isSubtype(String type, String supertype) {
        return type.equals(supertype) || supertypes(type).anyMatch(parent -> isSubtype(parent, supertype));
    }

    private void markInstantiated(String type) {
        if (instantiated.add(type)) {
            declaredAndInheritedMethods(type)
                    .filter(DesignMethod::isCallableOnInstance)
                    .toList()
                    .forEach(this::markReachable);
        }
    }

    private void markReachable(DesignMethod method) {
        if (!methods.add(method)) {
            return;
        }
        for (DesignMethod.Callee callee : method.allCallees()) {
            boolean createsObject = callee.signature().startsWith("<init>") && !method.isSuperConstructor(callee);
            if (createsObject) {
                markInstantiated(callee.owner());
            }
            resolve(callee.owner(), callee.signature()).toList().forEach(this::markReachable);
        }
    }

    private Stream<DesignMethod> declaredIn(String type) {
        return findClassFile(type).stream()
                .flatMap(file -> file.type().methods.stream().map(method -> new DesignMethod(file.type(), method)));
    }

    private Stream<String> supertypes(String type) {
        return findClassFile(type).stream()
                .flatMap(file -> Stream.concat(Stream.of(file.type().superName), file.type().interfaces.stream()));
    }

    private Optional<ClassFile> findClassFile(String type) {
        return files.computeIfAbsent(type, this::readFile);
    }

    private Optional<ClassFile> readFile(String name) {
        URL url = classpath.apply(name.replace('/', '.'));
        if (url == null) {
            return Optional.empty();
        }
        byte[] bytes = ClassBytes.read(url);
        ClassNode type = new ClassNode();
        new ClassReader(bytes).accept(type, ClassReader.SKIP_FRAMES);
        return Optional.of(new ClassFile(bytes, type));
    }
}
