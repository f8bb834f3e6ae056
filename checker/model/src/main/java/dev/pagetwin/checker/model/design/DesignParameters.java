package dev.pagetwin.checker.model.design;

import java.util.regex.Pattern;

/**
 * The arguments of a design's constructor, as in {@code example.Pool(8,true)}. Every front end passes them as text, so
 * whatever a test can pass, a counterexample can record.
 */
public final class DesignParameters {
    /** The longest list, with its parentheses. */
    public static final int MAX_LENGTH = 200;

    public static final String VALUE = "[\\w.+-]+";

    private static final Pattern LIST = Pattern.compile("\\(" + VALUE + "(," + VALUE + ")*\\)");

    private DesignParameters() {}

    public static boolean isList(String text) {
        return text.length() <= MAX_LENGTH && LIST.matcher(text).matches();
    }

    public static String withoutParameters(String name) {
        int start = name.indexOf('(');
        return start < 0 ? name : name.substring(0, start);
    }

    public static String parameterListOf(String name) {
        return name.substring(withoutParameters(name).length());
    }
}
