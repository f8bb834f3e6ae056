package dev.pagetwin.checker.cli;

import dev.pagetwin.checker.cli.options.Interrupt;
import java.io.PrintWriter;
import java.io.StringWriter;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.FutureTask;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.stream.Stream;

/** A command with {@code --watch} on another thread. */
public final class Watching {
    private static final String WAITING = "watch: waiting";

    private final BlockingQueue<String> answers = new LinkedBlockingQueue<>();
    private final Interrupt interrupt = new Interrupt(new PrintWriter(new StringWriter()));
    private final FutureTask<Integer> exitCode;

    public Watching(String... arguments) {
        StringWriter text = new StringWriter() {
            @Override
            public void flush() {
                if (toString().contains(WAITING)) {
                    answers.add(toString());
                    getBuffer().setLength(0);
                }
            }
        };
        String[] line = Stream.concat(Stream.of(arguments), Stream.of("--watch", "--progress=none"))
                .toArray(String[]::new);
        exitCode = new FutureTask<>(() -> {
            int code = CliRun.exitCode(new PrintWriter(text), new PrintWriter(text), interrupt, line);
            answers.add("the command has ended: " + text);
            return code;
        });
        new Thread(exitCode).start();
    }

    /** Returns stdout and stderr until the command waits again, without the lines of the watch itself. */
    public String next() throws InterruptedException {
        return answers.take().replaceAll("(?m)^watch: .*\n", "").strip();
    }

    /** Acts as Ctrl-C, and returns the exit code. */
    public int interrupt() throws InterruptedException, ExecutionException {
        interrupt.request();
        return exitCode.get();
    }
}
