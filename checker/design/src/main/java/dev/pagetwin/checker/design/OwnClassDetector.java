package dev.pagetwin.checker.design;

import dev.pagetwin.checker.design.lines.ClassBytes;
import java.net.URL;
import java.nio.charset.StandardCharsets;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;

/**
 * Guesses whether a class is the design's own or a library's. It is its own if it lies in a directory, shares the first
 * two parts of the design's package, or refers to pagetwin.
 */
final class OwnClassDetector {
    private static final String ORGANISATION = "^((?:[^.]+\\.){0,2}).*";

    private final String designName;

    private final Map<String, Boolean> ownByPackage = new ConcurrentHashMap<>();

    OwnClassDetector(String designName) {
        this.designName = designName;
    }

    /** All classes of a package must go to the same loader, so the package's first class decides. */
    boolean isOwn(String name, URL file) {
        String packageWithDot = name.substring(0, name.lastIndexOf('.') + 1);
        return ownByPackage.computeIfAbsent(
                packageWithDot,
                packageName -> isInDirectory(file) || beginsLikeDesign(packageName) || refersToPagetwin(file));
    }

    static boolean isInDirectory(URL file) {
        return file.getProtocol().equals("file");
    }

    private boolean beginsLikeDesign(String packageName) {
        String organisation = designName.replaceFirst(ORGANISATION, "$1");
        return organisation.isEmpty() ? packageName.isEmpty() : packageName.startsWith(organisation);
    }

    /** A class file names the classes that it uses in plain text, so a search of its bytes is enough. */
    private static boolean refersToPagetwin(URL classFile) {
        return new String(ClassBytes.read(classFile), StandardCharsets.ISO_8859_1).contains("dev/pagetwin/");
    }
}
