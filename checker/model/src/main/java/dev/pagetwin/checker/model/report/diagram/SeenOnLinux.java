package dev.pagetwin.checker.model.report.diagram;

import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeSet;

/**
 * The arrows that one kernel took in a run of {@code pagetwin linux conform}. An arrow counts if a call changed more
 * than the pages' dirty bits, and every way in which the model explains that call takes the arrow.
 *
 * @param kernel the kernel's {@code uname -r}
 * @param programs for each sighting, the shortest calls that showed it, separated by semicolons
 */
public record SeenOnLinux(String kernel, Map<Sighting, String> programs) {
    /** The first line of the file, up to the kernel's version. */
    private static final String HEADER = "arrow\toperation\tcalls, recorded by pagetwin linux conform --record on ";

    public static SeenOnLinux parse(String text) {
        List<String> lines = text.lines().toList();
        Map<Sighting, String> programs = new HashMap<>();
        for (String line : lines.subList(1, lines.size())) {
            String[] fields = line.split("\t");
            programs.put(new Sighting(Arrow.parse(fields[0]), fields[1]), fields[2]);
        }
        return new SeenOnLinux(lines.get(0).substring(HEADER.length()), programs);
    }

    /** The first two numbers of the kernel's version, such as 6.12. */
    public String release() {
        return kernel.replaceFirst("^(\\d+\\.\\d+).*", "$1");
    }

    public String text() {
        Set<String> rows = new TreeSet<>();
        programs.forEach((seen, calls) -> rows.add(seen.arrow().id() + "\t" + seen.operation() + "\t" + calls + "\n"));
        return HEADER + kernel + "\n" + String.join("", rows);
    }
}
