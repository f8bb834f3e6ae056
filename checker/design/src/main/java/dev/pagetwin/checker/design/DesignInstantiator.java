package dev.pagetwin.checker.design;

import dev.pagetwin.checker.common.result.BadInput;
import dev.pagetwin.checker.model.design.DesignException;
import dev.pagetwin.checker.model.design.DesignParameters;
import dev.pagetwin.checker.model.guard.CaughtExceptions;
import dev.pagetwin.checker.model.guard.HangDetector;
import dev.pagetwin.checker.model.guard.ThrowSites;
import dev.pagetwin.impl.arch.DesignHooks;
import java.lang.invoke.MethodType;
import java.lang.reflect.Constructor;
import java.lang.reflect.InvocationTargetException;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.StringJoiner;
import java.util.function.Function;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.checkerframework.checker.nullness.qual.Nullable;

/**
 * Creates a design's instance for each kernel. {@code argumentText} is canonical, such as {@code (8,true)}, or empty.
 */
record DesignInstantiator(Constructor<?> constructor, List<Object> arguments, String argumentText) {
    /** For invalid text, a parser returns null or throws {@link NumberFormatException}. */
    private static final Map<Class<?>, Function<String, @Nullable Object>> PARSERS = Map.of(
            Boolean.class, text -> text.matches("true|false") ? Boolean.valueOf(text) : null,
            Byte.class, Byte::valueOf,
            Short.class, Short::valueOf,
            Integer.class, Integer::valueOf,
            Long.class, Long::valueOf,
            Float.class, Float::valueOf,
            Double.class, Double::valueOf,
            String.class, text -> text);

    /** @throws DesignException if the constructor fails or cannot be called */
    DesignHooks newInstance() throws DesignException {
        String name = constructor.getName() + argumentText;
        try {
            HangDetector.resetBudget();
            return (DesignHooks) constructor.newInstance(arguments.toArray());
        } catch (InvocationTargetException e) {
            throw new DesignException("design " + name + ": its constructor fails, "
                    + ThrowSites.describe(CaughtExceptions.findRealFailure(e)));
        } catch (ReflectiveOperationException | LinkageError e) {
            throw new DesignException("design " + name + ": cannot be instantiated: " + e);
        }
    }

    DesignHooks newInstanceUnchecked() {
        try {
            return newInstance();
        } catch (DesignException e) {
            throw new BadInput(String.valueOf(e.getMessage()));
        }
    }

    // ---- choosing the constructor

    /**
     * For example {@code (8,true)}; empty if there are none.
     *
     * @throws DesignException if an argument cannot be written as text
     */
    static String formatArguments(Class<?> design, List<?> values) throws DesignException {
        StringJoiner list = new StringJoiner(",", "(", ")").setEmptyValue("");
        for (Object value : values) {
            String text = value instanceof Enum<?> constant ? constant.name() : String.valueOf(value);
            boolean hasSupportedType =
                    value instanceof Enum || (value != null && PARSERS.containsKey(value.getClass()));
            if (!hasSupportedType || !text.matches(DesignParameters.VALUE)) {
                throw new DesignException("design " + design.getName() + ": found the parameter '" + text
                        + "', expected a boolean, a number, an enum constant, or a string of letters, digits and _.+-");
            }
            list.add(text);
        }
        return list.toString();
    }

    /** Chooses by the arguments in the name, as in {@code Pool(8,true)}. Exactly one public constructor must fit. */
    static DesignInstantiator findMatching(Class<?> design, String name) throws DesignException {
        List<String> values = splitArguments(name);
        List<DesignInstantiator> matches = new ArrayList<>();
        for (Constructor<?> constructor : design.getConstructors()) {
            List<Object> arguments = parseArguments(constructor, values);
            if (arguments != null) {
                matches.add(new DesignInstantiator(constructor, arguments, formatArguments(design, arguments)));
            }
        }
        if (matches.size() == 1) {
            return matches.get(0);
        }
        String signatures = Stream.of(design.getConstructors())
                .map(DesignInstantiator::signature)
                .sorted()
                .collect(Collectors.joining(" or "));
        if (signatures.isEmpty()) {
            throw new DesignException("design " + name + ": has no public constructor");
        }
        if (matches.isEmpty()) {
            throw new DesignException("design " + design.getName() + ": found "
                    + (values.isEmpty() ? "no parameters" : "the parameters " + DesignParameters.parameterListOf(name))
                    + ", expected " + signatures);
        }
        throw new DesignException("design " + name + ": " + matches.size()
                + " constructors take these parameters; keep only one of " + signatures);
    }

    private static List<String> splitArguments(String name) throws DesignException {
        String list = DesignParameters.parameterListOf(name).replaceAll(" *([(,)]) *", "$1");
        if (list.isEmpty() || list.equals("()")) {
            return List.of();
        }
        if (!DesignParameters.isList(list)) {
            throw new DesignException("design " + DesignParameters.withoutParameters(name) + ": found "
                    + DesignParameters.parameterListOf(name)
                    + ", expected parameters such as (8,true,LAZY), in at most " + DesignParameters.MAX_LENGTH
                    + " characters");
        }
        return List.of(list.substring(1, list.length() - 1).split(","));
    }

    private static @Nullable List<Object> parseArguments(Constructor<?> constructor, List<String> values) {
        if (constructor.getParameterCount() != values.size()) {
            return null;
        }
        List<Object> arguments = new ArrayList<>();
        for (int i = 0; i < values.size(); i++) {
            Object argument = parse(constructor.getParameterTypes()[i], values.get(i));
            if (argument == null) {
                return null;
            }
            arguments.add(argument);
        }
        return arguments;
    }

    private static @Nullable Object parse(Class<?> type, String text) {
        if (type.isEnum()) {
            return enumConstantsByName(type).get(text);
        }
        Class<?> boxed = MethodType.methodType(type).wrap().returnType();
        Function<String, @Nullable Object> parser = PARSERS.get(boxed);
        try {
            return parser == null ? null : parser.apply(text);
        } catch (NumberFormatException e) {
            return null;
        }
    }

    private static Map<String, Object> enumConstantsByName(Class<?> type) {
        Map<String, Object> byName = new LinkedHashMap<>();
        @Nullable Object[] values = type.getEnumConstants();
        if (values != null) {
            for (Object value : values) {
                if (value instanceof Enum<?> constant) {
                    byName.put(constant.name(), constant);
                }
            }
        }
        return byName;
    }

    private static String signature(Constructor<?> constructor) {
        StringJoiner types = new StringJoiner(",", "(", ")");
        for (Class<?> type : constructor.getParameterTypes()) {
            types.add(type.isEnum() ? String.join("|", enumConstantsByName(type).keySet()) : type.getSimpleName());
        }
        return types.toString();
    }
}
