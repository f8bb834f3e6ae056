package dev.pagetwin.checker.design.guard;

import dev.pagetwin.checker.model.guard.HangDetector;
import java.lang.invoke.CallSite;
import java.lang.invoke.ConstantCallSite;
import java.lang.invoke.MethodHandle;
import java.lang.invoke.MethodHandleInfo;
import java.lang.invoke.MethodHandles;
import java.lang.invoke.MethodType;
import java.lang.reflect.Method;
import java.util.Arrays;
import java.util.List;
import java.util.stream.Stream;
import org.checkerframework.checker.nullness.qual.Nullable;
import org.objectweb.asm.Handle;
import org.objectweb.asm.Opcodes;
import org.objectweb.asm.Type;

/**
 * The run-time side of the guards, which keep a design from ending the process, blocking, or depending on chance.
 * {@link GuardWriter} names the public methods in strings: rename those too.
 */
public final class CallGuards {
    private static final List<CallGuard> EXITS = List.of(
            new CallGuard(System.class, "exit", call -> exit(call.name())),
            new CallGuard(Runtime.class, "exit|halt", call -> exit(call.name())));

    static final List<CallGuard> ALL = Stream.of(
                    EXITS, LockGuards.GUARDS, WaitGuards.GUARDS, NondeterminismGuards.GUARDS)
            .flatMap(List::stream)
            .toList();

    static final Handle LINK = new Handle(
            Opcodes.H_INVOKESTATIC,
            Type.getInternalName(CallGuards.class),
            "link",
            MethodType.methodType(
                            CallSite.class,
                            MethodHandles.Lookup.class,
                            String.class,
                            MethodType.class,
                            MethodHandle.class,
                            int.class,
                            String.class)
                    .toMethodDescriptorString(),
            /* isInterface= */ false);

    private CallGuards() {}

    /** Always throws; a guard just needs a return type. */
    private static Object exit(String method) {
        // The hang detector completes the message with the name of the design's running method.
        throw HangDetector.abortAsFailure("calls " + method);
    }

    /**
     * The bootstrap method of a guarded call. {@code guard} is an index in {@link #ALL}, and {@code place} a file and
     * line.
     *
     * @throws ReflectiveOperationException if pagetwin's own classes are damaged
     */
    public static CallSite link(
            MethodHandles.Lookup caller, String name, MethodType type, MethodHandle original, int guard, String place)
            throws ReflectiveOperationException {
        Site site = new Site(ALL.get(guard), caller.revealDirect(original), original.asFixedArity(), place);
        MethodHandle siteCall =
                MethodHandles.lookup().bind(site, "call", MethodType.methodType(Object.class, Object[].class));
        MethodHandle guarded = siteCall.asCollector(Object[].class, type.parameterCount());
        return new ConstantCallSite(MethodHandles.explicitCastArguments(guarded, type));
    }

    /** {@link #link} finds the method {@code call} by its name. */
    private record Site(CallGuard guard, MethodHandleInfo method, MethodHandle original, String place) {
        @Nullable
        Object call(Object[] arguments) throws Throwable {
            GuardedCall call = new GuardedCall(method, original, Arrays.asList(arguments), place);
            // If the user's subclass overrides the method, the call goes to the user's code and needs no guard.
            return call.isImplementedByUser()
                    ? call.proceed()
                    : guard.replacement().run(call);
        }
    }

    /**
     * Called before a call by reflection, which must not end the process either.
     *
     * @throws RuntimeException or an error, if the method would exit
     */
    public static void beforeInvoke(Method method) {
        for (CallGuard guard : EXITS) {
            if (guard.type() == method.getDeclaringClass()
                    && guard.methods().matcher(method.getName()).matches()) {
                exit(guard.type().getSimpleName() + "." + method.getName());
            }
        }
    }

    /** @throws RuntimeException always, to end the test without a verdict */
    public static void refuse(String message) {
        throw NondeterminismGuards.refuse(message);
    }

    /**
     * Called at the start of each catch block. A design must not swallow what would be an oops in a real kernel.
     *
     * @throws RuntimeException or an error, if the design must not catch {@code thrown}
     */
    public static void beforeCatch(Throwable thrown) {
        if (thrown instanceof AssertionError || thrown instanceof VirtualMachineError || isInvalidKernelCall(thrown)) {
            throw HangDetector.abort(thrown);
        }
    }

    private static boolean isInvalidKernelCall(Throwable thrown) {
        if (!(thrown instanceof IllegalStateException || thrown instanceof IllegalArgumentException)) {
            return false;
        }
        StackTraceElement[] stack = thrown.getStackTrace();
        return stack.length > 0 && stack[0].getClassName().startsWith("dev.pagetwin.impl.");
    }
}
