package dev.pagetwin.checker.design.inspect.graph;

import java.lang.reflect.Method;
import java.util.List;

/**
 * Recognises logging. A logger reads the clock and leads to its back end's caches, but is no part of a design's state.
 */
public final class Loggers {
    private static final List<String> PACKAGES = List.of(
            "org.slf4j.",
            "ch.qos.logback.",
            "org.apache.logging.",
            "org.apache.log4j.",
            "org.apache.commons.logging.",
            "org.jboss.logging.",
            "org.tinylog.",
            "com.google.common.flogger.");

    private static final ClassValue<Boolean> IS_LOGGER = new ClassValue<>() {
        @Override
        protected Boolean computeValue(Class<?> type) {
            if (ReflectedClasses.isJdk(type)) {
                return java.util.logging.Logger.class.isAssignableFrom(type)
                        || System.Logger.class.isAssignableFrom(type);
            }
            return isInFramework(type.getName()) && type.getName().matches(".*(Log|Logger|LoggerAdapter|Marker)");
        }
    };

    private Loggers() {}

    public static boolean isInFramework(String className) {
        return PACKAGES.stream().anyMatch(className::startsWith);
    }

    /** True for loggers and markers, but not for a user's subclass, which may have state. */
    public static boolean isLogger(Class<?> type) {
        return IS_LOGGER.get(type);
    }

    /** Empty if the logger tells no name. The frameworks have no common interface. */
    public static String name(Object logger) {
        if (logger instanceof System.Logger system) {
            return system.getName();
        }
        try {
            Method getName = logger.getClass().getMethod("getName");
            getName.trySetAccessible();
            return String.valueOf(getName.invoke(logger));
        } catch (ReflectiveOperationException e) {
            return "";
        }
    }
}
