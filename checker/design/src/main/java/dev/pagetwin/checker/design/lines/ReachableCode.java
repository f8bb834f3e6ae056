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

/**
 * Finds the methods that a design (the user's implementation under test) can reach. It reads the class files without
 * loading the classes. It reads only the classes whose files the caller supplies, here called <em>the user's</em>.
 *
 * <p>The search starts at the design's public constructors and instance methods, and follows every call. If reachable
 * code creates an object, all instance methods of the object's class count as reachable too, since the JDK or pagetwin
 * may call any of them.
 *
 * <p>Classes are given by their internal names, such as {@code example/BySlot}. A signature is a method's name followed
 * by its descriptor, such as {@code save()[J}.
 */
final class ReachableCode {
    /** A class file, both as raw bytes and as the ASM library has parsed it. */
    record ClassFile(byte[] bytes, ClassNode type) {}

    /** Finds the class file for a name such as {@code example.BySlot}; gives null if the class is not the user's. */
    private final Function<String, @Nullable URL> classpath;

    /** Caches the class files by internal name. The value is empty for a class that is not the user's. */
    private final Map<String, Optional<ClassFile>> files = new TreeMap<>();

    /** The reachable methods found so far. */
    private final Set<DesignMethod> methods = new LinkedHashSet<>();

    /** The classes of which the reachable code creates instances. */
    private final Set<String> instantiated = new HashSet<>();

    private ReachableCode(Function<String, @Nullable URL> classpath) {
        this.classpath = classpath;
    }

    /**
     * Reads the code of a design.
     *
     * @param design the internal name of its class, such as {@code example/BySlot}
     * @param classpath finds the file of one of the user's classes, by its full name
     */
    static ReachableCode read(String design, Function<String, @Nullable URL> classpath) {
        ReachableCode code = new ReachableCode(classpath);
        code.markInstantiated(design);
        code.publicConstructors(design).forEach(code::markReachable);
        return code;
    }

    /** All reachable methods. */
    Set<DesignMethod> methods() {
        return methods;
    }

    Set<String> instantiated() {
        return instantiated;
    }

    /** The public constructors of a class. */
    List<DesignMethod> publicConstructors(String type) {
        return declaredIn(type).filter(DesignMethod::isPublicConstructor).toList();
    }

    /** The classes that declare at least one reachable method. */
    List<ClassFile> classes() {
        return methods.stream()
                .map(method -> method.owner().name)
                .distinct()
                .flatMap(name -> findClassFile(name).stream())
                .toList();
    }

    /** The methods that a class declares, followed by the methods of its supertypes. */
    Stream<DesignMethod> declaredAndInheritedMethods(String type) {
        return Stream.concat(declaredIn(type), supertypes(type).flatMap(this::declaredAndInheritedMethods));
    }

    /**
     * The methods that a call may run. A virtual call dispatches on the class of the receiver. The receiver may be of
     * any instantiated subtype of the class that the call names.
     */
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

    /**
     * The method that a class declares or inherits for a signature. The stream is empty if that method is not in the
     * user's code.
     */
    Stream<DesignMethod> resolve(String type, String signature) {
        return declaredAndInheritedMethods(type)
                .filter(method -> method.signature().equals(signature))
                .limit(1);
    }

    private boolean isSubtype(String type, String supertype) {
        return type.equals(supertype) || supertypes(type).anyMatch(parent -> isSubtype(parent, supertype));
    }

    /** Notes that a class has instances, which makes all its instance methods reachable. */
    private void markInstantiated(String type) {
        if (instantiated.add(type)) {
            declaredAndInheritedMethods(type)
                    .filter(DesignMethod::isCallableOnInstance)
                    .toList()
                    .forEach(this::markReachable);
        }
    }

    /** Adds a reachable method, and everything that it refers to. */
    private void markReachable(DesignMethod method) {
        if (!methods.add(method)) {
            return;
        }
        for (DesignMethod.Callee callee : method.allCallees()) {
            // A constructor call creates an object, unless it is a call of super(...).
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
