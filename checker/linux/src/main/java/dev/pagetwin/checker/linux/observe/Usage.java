package dev.pagetwin.checker.linux.observe;

import dev.pagetwin.checker.linux.vm.Vm;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.function.UnaryOperator;
import java.util.stream.Collectors;

/**
 * What a settled kernel with no program running has allocated, read from /proc and /sys.
 *
 * @param counters amounts by name; 0 if this kernel does not report one
 * @param vmstat the events that a summary reports
 */
public record Usage(Map<String, Long> counters, Map<String, Long> vmstat) {
    public static final List<String> EVENTS = List.of("pgfault", "pswpout", "pswpin", "zswpout", "pgmigrate_success");

    /** Of a kernel that has crashed. */
    public static final Usage NONE = new Usage(Map.of(), Map.of());

    public static Usage read(Vm vm) {
        return read(path -> vm.read(path).text(), vm.pageSize());
    }

    static Usage read(UnaryOperator<String> file, int pageSize) {
        Map<String, String> texts = new HashMap<>();
        UnaryOperator<String> once = path ->
                texts.computeIfAbsent(path, any -> " " + file.apply(path).replace('\n', ' '));
        Map<String, Long> counters = new LinkedHashMap<>();
        boolean slabs = !file.apply(LeakCounter.SLAB_DEBUGGING).startsWith("0");
        for (LeakCounter counter : LeakCounter.all(pageSize)) {
            // Where slabs cannot be counted, KASAN may be allocating pages of its own.
            if (counter.name().equals(LeakCounter.UNACCOUNTED)
                    ? slabs && !once.apply(LeakCounter.BRD_PAGES).isBlank()
                    : slabs || !counter.slab()) {
                counters.put(
                        counter.name(),
                        counter.terms().stream()
                                .mapToLong(term -> term.factor() * number(once.apply(term.path()), term.key()))
                                .sum());
            }
        }
        String vmstat = once.apply("/proc/vmstat");
        return new Usage(
                counters,
                EVENTS.stream().collect(Collectors.toMap(event -> event, event -> number(vmstat, event + " "))));
    }

    /** The leak counters that have grown, and the events that have happened. */
    public Usage since(Usage before) {
        Map<String, Long> events = new HashMap<>(vmstat);
        events.replaceAll((event, count) -> count - before.vmstat.getOrDefault(event, count));
        return new Usage(growthSince(before), events);
    }

    /** The leak counters that are higher than before, with the difference. */
    public Map<String, Long> growthSince(Usage before) {
        Map<String, Long> growth = new LinkedHashMap<>();
        counters.forEach((name, value) -> growth.put(name, value - before.counters.getOrDefault(name, value)));
        growth.values().removeIf(difference -> difference <= 0);
        return growth;
    }

    private static long number(String text, String key) {
        int at = text.indexOf(" " + key);
        return at < 0 ? 0 : number(text.substring(at + 1 + key.length()).stripLeading());
    }

    /** The digits at the start. A counter that went below 0 is printed as a huge number, and wraps back here. */
    static long number(String text) {
        long value = 0;
        for (int i = 0; i < text.length() && Character.isDigit(text.charAt(i)); i++) {
            value = value * 10 + text.charAt(i) - '0';
        }
        return value;
    }
}
