package dev.pagetwin.checker.linux.series.coverage.source;

import dev.pagetwin.checker.linux.guest.vm.CSources;
import java.util.Set;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * Tells which system calls and files the guest uses, by regular expressions on the executor's source. A false "yes"
 * only keeps code from being exempt.
 */
public final class ExecutorSource {
    private static final String TEXT = CSources.EXECUTOR.withIncludes("executor.c").stream()
            .filter(file -> !file.equals(CSources.PROTOCOL_HEADER))
            .map(CSources.EXECUTOR::body)
            .collect(Collectors.joining());

    private static final String NR_RESTART_SYSCALL = "128";
    private static final String NR_RT_SIGRETURN = "139";

    /**
     * The numbers of the executor's system calls, found as {@code NR_name = 12} or {@code mov x8, 12}, and of two that
     * the kernel makes on behalf of a process.
     */
    private static final Set<String> SYSTEM_CALL_NUMBERS = Stream.concat(
                    Stream.of(NR_RESTART_SYSCALL, NR_RT_SIGRETURN),
                    firstGroups("(?:\\bNR_\\w+ =|mov x8,) (\\d+)", TEXT))
            .collect(Collectors.toSet());

    /**
     * The last word of each string literal counts as a file name, in which a printf conversion matches any text. A
     * prefix such as {@code memory.} is ignored.
     */
    private static final Pattern FILE_NAMES = Pattern.compile(firstGroups("([\\w%-]*[a-z]{2}[\\w%-]*)\"", TEXT)
            .map(name -> name.replaceAll("%\\w", ".*"))
            .collect(Collectors.joining("|", "(.*\\.)?(", ")")));

    private ExecutorSource() {}

    public static boolean makesSystemCall(int systemCall) {
        return SYSTEM_CALL_NUMBERS.contains(Integer.toString(systemCall));
    }

    public static boolean mayOpenFile(String name) {
        return FILE_NAMES.matcher(name.replaceFirst(".*/", "")).matches();
    }

    private static Stream<String> firstGroups(String regex, String text) {
        return Pattern.compile(regex).matcher(text).results().map(match -> String.valueOf(match.group(1)));
    }
}
