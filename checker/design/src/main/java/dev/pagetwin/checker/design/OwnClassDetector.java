package dev.pagetwin.checker.design;

import dev.pagetwin.checker.design.lines.ClassBytes;
import java.net.URL;
import java.nio.charset.StandardCharsets;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;

/**
 * Guesses whether a class is part of the user's design (the implementation under test), or belongs to a library that
 * the design uses. {@link DesignClassLoader} treats the two differently. A whole package counts as the user's own if
 * any of these holds for the first of its classes that is looked up:
 *
 * <ul>
 *   <li>The class lies in a directory, and not in a jar.
 *   <li>Its package starts with the same two parts as the design's package, such as {@code com.arm}.
 *   <li>It refers to pagetwin.
 * </ul>
 */
final class OwnClassDetector {
    /** Captures up to two leading parts of a class's package, such as {@code com.arm.} of {@code com.arm.mte.Pool}. */
    private static final String ORGANISATION = "^((?:[^.]+\\.){0,2}).*";

    /** The full name of the design's class. */
    private final String designName;

    /** Caches the results of {@link #isOwn}, by package. */
    private final Map<String, Boolean> ownByPackage = new ConcurrentHashMap<>();

    OwnClassDetector(String designName) {
        this.designName = designName;
    }

    /**
     * Whether a class is the user's own. All classes of a package must go to the same class loader. So the answer for
     * the first class of a package is reused for the rest of that package.
     */
    boolean isOwn(String name, URL file) {
        String packageWithDot = name.substring(0, name.lastIndexOf('.') + 1);
        return ownByPackage.computeIfAbsent(
                packageWithDot,
                packageName -> isInDirectory(file) || beginsLikeDesign(packageName) || refersToPagetwin(file));
    }

    static boolean isInDirectory(URL file) {
        return file.getProtocol().equals("file");
    }

    /**
     * Whether a package starts with the first two parts of the design's package, such as {@code com.arm.}. If the
     * design is in the unnamed package, only that package matches.
     */
    private boolean beginsLikeDesign(String packageName) {
        String organisation = designName.replaceFirst(ORGANISATION, "$1");
        return organisation.isEmpty() ? packageName.isEmpty() : packageName.startsWith(organisation);
    }

    /**
     * Whether a class uses a class of pagetwin. A class file holds the names of the classes that it uses as plain text,
     * so a search of its bytes is enough.
     */
    private static boolean refersToPagetwin(URL classFile) {
        return new String(ClassBytes.read(classFile), StandardCharsets.ISO_8859_1).contains("dev/pagetwin/");
    }
}
