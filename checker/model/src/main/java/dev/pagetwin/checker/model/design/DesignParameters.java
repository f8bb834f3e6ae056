package dev.pagetwin.checker.model.design;

import java.util.regex.Pattern;

/**
 * The arguments of a design's constructor. Every front end passes them as text after the class's name, as in {@code
 * example.Pool(8,true)}, so whatever a test can pass, a counterexample can record.
 */
public final class DesignParameters {
    /** The longest list, with its parentheses. */
    public static final int MAX_LENGTH = 200;

    /** The regular expression for one parameter. */
    public static final String VALUE = "[\\w.+-]+";

    private static final Pattern LIST = Pattern.compile("\\(" + VALUE + "(," + VALUE + ")*\\)");

    private DesignParameters() {}

    /** Whether the text is a list of parameters, such as {@code (8,true)}. */
    public static boolean isList(String text) {
        return text.length() <= MAX_LENGTH && LIST.matcher(text).matches();
    }

    /** A design's name without its parameters. */
    public static String withoutParameters(String name) {
        int start = name.indexOf('(');
        return start < 0 ? name : name.substring(0, start);
    }

    /** The parameters in a design's name, with their parentheses; empty if there are none. */
    public static String parameterListOf(String name) {
        return name.substring(withoutParameters(name).length());
    }
}
