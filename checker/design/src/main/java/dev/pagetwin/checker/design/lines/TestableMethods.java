package dev.pagetwin.checker.design.lines;

import dev.pagetwin.impl.arch.ArchHooks;
import dev.pagetwin.impl.arch.PageTableHooks;
import dev.pagetwin.impl.arch.TagStorageHooks;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.objectweb.asm.Type;

/**
 * Chooses the methods whose lines a random test is expected to run. The following code is exempt, and so is any method
 * that only exempt code calls:
 *
 * <ul>
 *   <li>{@code canSave}, {@code save} and {@code load}, which are for {@code explore};
 *   <li>static initialisers, {@code savesAtUnmap} and {@code scrubs}, which may run only once, before the test;
 *   <li>the design's constructors if it has several, since a test runs only the constructor that its parameters select;
 *   <li>methods of a superclass that the design overrides;
 *   <li>the message of a failed assertion.
 * </ul>
 */
final class TestableMethods {
    private static final Set<String> EXEMPT_HOOKS =
            Set.of("canSave()Z", "save()[J", "load([J)V", "savesAtUnmap()Z", "scrubs()Z");

    private static final Set<String> HOOKS = Stream.of(ArchHooks.class, PageTableHooks.class, TagStorageHooks.class)
            .flatMap(kind -> Stream.of(kind.getMethods()))
            .map(hook -> hook.getName() + Type.getMethodDescriptor(hook))
            .collect(Collectors.toSet());

    private TestableMethods() {}

    /**
     * Returns the methods whose lines count. First, two sets are collected: the exempt methods, and the entry points,
     * which must run. The result consists of the entry points and everything that they call, directly or indirectly.
     *
     * @param design the internal name of the design's class
     */
    static Set<DesignMethod> of(String design, DesignCode code) {
        Set<DesignMethod> exempt = new HashSet<>();
        Set<DesignMethod> entryPoints = new HashSet<>();
        List<DesignMethod> instanceMethods = code.withInherited(design)
                .filter(DesignMethod::isCallableOnInstance)
                .toList();
        for (DesignMethod method : instanceMethods) {
            boolean isOverridden = code.resolve(design, method.signature()).noneMatch(method::equals);
            if (EXEMPT_HOOKS.contains(method.signature()) || isOverridden) {
                exempt.add(method);
            } else if (HOOKS.contains(method.signature())) {
                entryPoints.add(method);
            }
        }
        List<DesignMethod> constructors = code.constructors(design);
        if (constructors.size() > 1) {
            exempt.addAll(constructors);
            constructors.forEach(constructor -> entryPoints.addAll(lambdasIn(constructor, code)));
        }
        for (DesignMethod method : code.methods()) {
            if (method.signature().equals(DesignMethod.STATIC_INITIALISER)) {
                exempt.add(method);
                entryPoints.addAll(lambdasIn(method, code));
            }
            exempt.addAll(calledOnlyByFailedAssertions(method, code));
        }

        // A method must also run if no exempt method calls it. Even if nothing seems to call it, it may be a callback,
        // or a hook with a wrong signature.
        Set<DesignMethod> calledByExempt = withCallees(exempt, code);
        for (DesignMethod method : code.methods()) {
            if (!calledByExempt.contains(method)) {
                entryPoints.add(method);
            }
        }
        return withCallees(entryPoints, code);
    }

    /** The methods that a method calls only to build the message of a failed assertion. */
    private static List<DesignMethod> calledOnlyByFailedAssertions(DesignMethod method, DesignCode code) {
        List<DesignMethod.Callee> passing = method.callees(method.passingInstructions());
        return method.callees(method.instructions()).stream()
                .filter(callee -> !passing.contains(callee))
                .flatMap(code::targets)
                .toList();
    }

    /**
     * The lambdas that a method creates. An initialiser may be exempt, but its lambdas are not, since they run later,
     * like any other code.
     */
    private static List<DesignMethod> lambdasIn(DesignMethod method, DesignCode code) {
        return method.callees(method.instructions()).stream()
                .filter(DesignMethod.Callee::deferred)
                .flatMap(code::targets)
                .toList();
    }

    /**
     * The given methods, and all that they call directly or indirectly, apart from static initialisers and failed
     * assertions.
     */
    private static Set<DesignMethod> withCallees(Set<DesignMethod> callers, DesignCode code) {
        Set<DesignMethod> reached = new HashSet<>(callers);
        Deque<DesignMethod> queue = new ArrayDeque<>(callers);
        while (!queue.isEmpty()) {
            DesignMethod method = queue.remove();
            method.callees(method.passingInstructions()).stream()
                    .filter(callee -> !callee.signature().equals(DesignMethod.STATIC_INITIALISER))
                    .flatMap(code::targets)
                    .filter(reached::add)
                    .forEach(queue::add);
        }
        return reached;
    }
}
