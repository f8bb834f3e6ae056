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
 * Chooses the methods of a design (the implementation under test) whose lines a random test is expected to run, for
 * {@link LineCoverage}. The following code is exempt, and so is any method that only exempt code calls:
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
    /** Each hook is given by its name and JVM descriptor. A hook is a method of the design that the kernel calls. */
    private static final Set<String> EXEMPT_HOOKS =
            Set.of("canSave()Z", "save()[J", "load([J)V", "savesAtUnmap()Z", "scrubs()Z");

    private static final Set<String> HOOKS = Stream.of(ArchHooks.class, PageTableHooks.class, TagStorageHooks.class)
            .flatMap(kind -> Stream.of(kind.getMethods()))
            .map(hook -> hook.getName() + Type.getMethodDescriptor(hook))
            .collect(Collectors.toSet());

    private final ReachableCode code;

    /** The internal name of the design's class, such as {@code example/BySlot}. */
    private final String design;

    /** The methods that a test need not run. */
    private final Set<DesignMethod> exempt = new HashSet<>();

    /** The methods that a test must run, together with everything that they call. */
    private final Set<DesignMethod> entryPoints = new HashSet<>();

    private TestableMethods(String design, ReachableCode code) {
        this.design = design;
        this.code = code;
    }

    /**
     * Returns the methods whose lines count.
     *
     * @param design the internal name of the design's class
     */
    static Set<DesignMethod> find(String design, ReachableCode code) {
        TestableMethods methods = new TestableMethods(design, code);
        methods.classifyInstanceMethods();
        methods.exemptAlternativeConstructors();
        methods.exemptInitialisersAndAssertionMessages();
        methods.requireMethodsThatNoExemptCodeCalls();
        return methods.withCallees(methods.entryPoints);
    }

    private void classifyInstanceMethods() {
        List<DesignMethod> instanceMethods = code.declaredAndInheritedMethods(design)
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
    }

    private void exemptAlternativeConstructors() {
        List<DesignMethod> constructors = code.publicConstructors(design);
        if (constructors.size() > 1) {
            exempt.addAll(constructors);
            constructors.forEach(constructor -> entryPoints.addAll(lambdasIn(constructor)));
        }
    }

    private void exemptInitialisersAndAssertionMessages() {
        for (DesignMethod method : code.methods()) {
            if (method.signature().equals(DesignMethod.STATIC_INITIALISER)) {
                exempt.add(method);
                entryPoints.addAll(lambdasIn(method));
            }
            exempt.addAll(calledOnlyByFailedAssertions(method));
        }
    }

    /** Even a method that nothing seems to call must run. It may be a callback, or a hook with a wrong signature. */
    private void requireMethodsThatNoExemptCodeCalls() {
        Set<DesignMethod> calledByExempt = withCallees(exempt);
        for (DesignMethod method : code.methods()) {
            if (!calledByExempt.contains(method)) {
                entryPoints.add(method);
            }
        }
    }

    /** The methods that a method calls only to build the message of a failed assertion. */
    private List<DesignMethod> calledOnlyByFailedAssertions(DesignMethod method) {
        List<DesignMethod.Callee> passing = method.calleesInPassingTest();
        return method.allCallees().stream()
                .filter(callee -> !passing.contains(callee))
                .flatMap(code::possibleTargets)
                .toList();
    }

    /**
     * The lambdas that a method creates. An initialiser may be exempt, but its lambdas are not, since they run later,
     * like any other code.
     */
    private List<DesignMethod> lambdasIn(DesignMethod method) {
        return method.allCallees().stream()
                .filter(DesignMethod.Callee::deferred)
                .flatMap(code::possibleTargets)
                .toList();
    }

    /**
     * The given methods, and all that they call directly or indirectly, apart from static initialisers and failed
     * assertions.
     */
    private Set<DesignMethod> withCallees(Set<DesignMethod> callers) {
        Set<DesignMethod> reached = new HashSet<>(callers);
        Deque<DesignMethod> queue = new ArrayDeque<>(callers);
        while (!queue.isEmpty()) {
            DesignMethod method = queue.remove();
            method.calleesInPassingTest().stream()
                    .filter(callee -> !callee.signature().equals(DesignMethod.STATIC_INITIALISER))
                    .flatMap(code::possibleTargets)
                    .filter(reached::add)
                    .forEach(queue::add);
        }
        return reached;
    }
}
