package dev.pagetwin.checker.cli.options;

import dev.pagetwin.checker.common.result.Output;
import dev.pagetwin.checker.memory.Ability;
import dev.pagetwin.checker.model.twin.Compare;
import java.time.Duration;
import java.util.Arrays;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import picocli.CommandLine.ITypeConverter;
import picocli.CommandLine.TypeConversionException;

public final class Converters {
    private static final long MIB = 1L << 20;
    private static final long GIB = 1L << 30;

    private Converters() {}

    public static final class Time implements ITypeConverter<Duration> {
        private static final Pattern FORM = Pattern.compile("([1-9]\\d{0,6})(ms|s|m|h)");

        /** @throws TypeConversionException if the text is not a number followed by ms, s, m or h */
        @Override
        public Duration convert(String text) {
            Matcher matcher = FORM.matcher(text);
            if (!matcher.matches()) {
                throw new TypeConversionException(
                        "'" + text + "' is not a time (expected a number and ms, s, m or h, such as 30s or 2m)");
            }
            long amount = Long.parseLong(String.valueOf(matcher.group(1)));
            return switch (String.valueOf(matcher.group(2))) {
                case "ms" -> Duration.ofMillis(amount);
                case "s" -> Duration.ofSeconds(amount);
                case "m" -> Duration.ofMinutes(amount);
                default -> Duration.ofHours(amount);
            };
        }
    }

    public static final class Steps implements ITypeConverter<Long> {
        private static final Pattern FORM = Pattern.compile("[1-9]\\d{0,14}");

        /** @throws TypeConversionException if the text is not a positive integer */
        @Override
        public Long convert(String text) {
            if (!FORM.matcher(text).matches()) {
                throw new TypeConversionException(
                        "'" + text + "' is not a number of steps (expected a number from 1 on, such as 2000000)");
            }
            return Long.valueOf(text);
        }
    }

    public static final class Count implements ITypeConverter<Integer> {
        /** @throws TypeConversionException if the text is not a positive integer */
        @Override
        public Integer convert(String text) {
            try {
                int count = Integer.parseInt(text);
                if (count >= 1) {
                    return count;
                }
            } catch (NumberFormatException _) {
                // Reported below, like a number that is too small.
            }
            throw new TypeConversionException("'" + text + "' is not a number (expected one from 1 on, such as 2)");
        }
    }

    /** A size such as {@code 500m} or {@code 4g}, converted to bytes. */
    public static final class Size implements ITypeConverter<Long> {
        private static final Pattern FORM = Pattern.compile("([1-9]\\d{0,6})([mg])");

        /** @throws TypeConversionException if the text is not a number followed by m or g */
        @Override
        public Long convert(String text) {
            Matcher matcher = FORM.matcher(text);
            if (!matcher.matches()) {
                throw new TypeConversionException(
                        "'" + text + "' is not a size (expected a number and m or g, such as 500m or 4g)");
            }
            long unit = text.endsWith("g") ? GIB : MIB;
            return Long.parseLong(String.valueOf(matcher.group(1))) * unit;
        }
    }

    public enum OnOff {
        ON,
        OFF
    }

    public static final class Switch implements ITypeConverter<OnOff> {
        /** @throws TypeConversionException if the text is neither on nor off */
        @Override
        public OnOff convert(String text) {
            return parseEnum(text, OnOff.values());
        }
    }

    public static final class Seed implements ITypeConverter<Long> {
        /** @throws TypeConversionException if the text is not a 64-bit integer */
        @Override
        public Long convert(String text) {
            try {
                return Long.valueOf(text);
            } catch (NumberFormatException _) {
                throw new TypeConversionException("'" + text + "' is not a seed (expected a whole number, such as 1)");
            }
        }
    }

    public static final class Style implements ITypeConverter<ProgressReporter.Style> {
        /** @throws TypeConversionException if the text names no progress style */
        @Override
        public ProgressReporter.Style convert(String text) {
            return parseEnum(text, ProgressReporter.Style.values());
        }
    }

    public static final class Comparison implements ITypeConverter<Compare> {
        /** @throws TypeConversionException if the text names no comparison */
        @Override
        public Compare convert(String text) {
            return parseEnum(text, Compare.values());
        }
    }

    public static final class Lacking implements ITypeConverter<Ability> {
        /** @throws TypeConversionException if the text names nothing that a runner may lack */
        @Override
        public Ability convert(String text) {
            return parseEnum(text, Ability.values());
        }
    }

    private static <E extends Enum<E>> E parseEnum(String text, E[] constants) {
        for (E constant : constants) {
            if (Output.lowerCaseName(constant).equals(text)) {
                return constant;
            }
        }
        String choices = Arrays.stream(constants).map(Output::lowerCaseName).collect(Collectors.joining(", "));
        throw new TypeConversionException("'" + text + "' is not one of " + choices);
    }
}
