package dev.pagetwin.checker.linux.oracle;

import dev.pagetwin.checker.common.host.Directories;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.List;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * Finds the baselines of stock kernels. {@code 7.3.txt} has the bugs of the whole series 7.3, and
 * {@code before-7.3.9.txt} those that 7.3.9 has fixed.
 */
public final class StockBaselines {
    private static final String BEFORE = "before-";
    private static final Pattern VERSION = Pattern.compile("(\\d{1,9})\\.(\\d{1,9})(?:\\.(\\d{1,9}))?");

    private StockBaselines() {}

    public static List<Path> all() {
        Path directory = LinuxCounterexamples.directory().resolve("known");
        return Files.isDirectory(directory) ? Directories.filesBelow(directory) : List.of();
    }

    /** {@code kernel} is any name that contains a version. The result includes baselines of bugs that it has fixed. */
    public static List<Path> ofSeries(String kernel) {
        int[] version = version(kernel);
        return all().stream()
                .filter(file -> isSameSeries(version(name(file)), version))
                .toList();
    }

    private static boolean isSameSeries(int[] first, int[] second) {
        return first[0] == second[0] && first[1] == second[1];
    }

    /** Leaves out the baselines whose bugs a release has fixed, so that a bug that comes back is reported as new. */
    public static List<Path> unfixedIn(String release, List<Path> baselines) {
        return baselines.stream()
                .filter(file -> !isFixedIn(release, name(file)))
                .toList();
    }

    private static boolean isFixedIn(String release, String baseline) {
        return baseline.startsWith(BEFORE) && Arrays.compare(version(release), version(baseline)) >= 0;
    }

    private static String name(Path file) {
        return String.valueOf(file.getFileName());
    }

    /** The first version in a text. A missing number is 0, so {@code 7.3.txt} gives 7, 3, 0. */
    private static int[] version(String text) {
        int[] numbers = new int[3];
        Matcher version = VERSION.matcher(text);
        if (version.find()) {
            for (int i = 0; i < numbers.length; i++) {
                String number = version.group(i + 1);
                numbers[i] = number == null ? 0 : Integer.parseInt(number);
            }
        }
        return numbers;
    }
}
