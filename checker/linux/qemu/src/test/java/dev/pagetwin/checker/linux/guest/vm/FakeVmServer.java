package dev.pagetwin.checker.linux.guest.vm;

import dev.pagetwin.checker.common.host.Subprocess;
import dev.pagetwin.checker.linux.guest.setup.FakeCache;
import dev.pagetwin.checker.litmus.syscall.Arg;
import dev.pagetwin.checker.litmus.syscall.Call;
import dev.pagetwin.checker.litmus.syscall.CallType;
import dev.pagetwin.checker.litmus.syscall.Program;
import java.io.BufferedInputStream;
import java.io.BufferedOutputStream;
import java.io.DataInputStream;
import java.io.EOFException;
import java.io.FileInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.io.RandomAccessFile;
import java.io.UncheckedIOException;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;

/**
 * Puts a {@link FakeVm} behind the QEMU of a cache, so that any process can boot it. An image is the text of a {@link
 * FakeKernel}.
 *
 * <p>A JVM for each boot would take too long. So QEMU is a script that connects its streams to threads of this process.
 */
public final class FakeVmServer implements AutoCloseable {
    private static final String BOOT = """
            while [ "$1" != -kernel ]; do shift; done
            guest=$(mktemp -d "${0%/*}/guest.XXXXXX")
            cp "$2" "$guest/Image"
            cd "$guest" && mkfifo in out err || exit
            cat out &
            cat err >&2 &
            echo "${guest##*/}" >../boots
            exec cat >in""";

    private static final Arg[] ARGS = Arg.values();
    private static final CallType[] TYPES = CallType.values();
    private static final int REQUEST_SIZE = RequestEncoder.read("").length;

    private final ExecutorService threads = Executors.newCachedThreadPool();

    /** A FIFO that names the directory of each new guest. It is open for writing too, so that it never ends. */
    private final RandomAccessFile boots;

    private final Path fifo;

    /** Fills the cache. Commands need {@code --no-sandbox} with it. */
    public FakeVmServer(Path cache) throws IOException {
        Path directory = FakeCache.withQemu(cache, BOOT).getParent();
        fifo = directory.resolve("boots");
        new Subprocess("mkfifo", fifo.toString()).run(directory, Duration.ofMinutes(1));
        boots = new RandomAccessFile(fifo.toFile(), "rw");
        threads.execute(this::accept);
    }

    private void accept() {
        try (boots) {
            for (String name = boots.readLine(); !name.isEmpty(); name = boots.readLine()) {
                Path guest = fifo.resolveSibling(name);
                threads.execute(() -> serve(guest));
            }
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        } finally {
            threads.shutdown();
        }
    }

    private static void serve(Path guest) {
        try (InputStream in = new FileInputStream(guest.resolve("in").toFile());
                OutputStream out = Files.newOutputStream(guest.resolve("out"));
                OutputStream err = Files.newOutputStream(guest.resolve("err"))) {
            DataInputStream requests = new DataInputStream(new BufferedInputStream(in));
            block(requests); // the changed instructions
            FakeFiles files = new FakeFiles(Files.readString(guest.resolve("Image")), block(requests));
            new Plugin(new FakeVm(files.kernel()), files, requests, new BufferedOutputStream(out), err).run();
        } catch (EOFException killed) {
            return;
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    private static ByteBuffer block(DataInputStream in) throws IOException {
        return Protocol.buffer(in.readNBytes(Integer.reverseBytes(in.readInt())));
    }

    /** The guest's side of the {@link Protocol}. */
    private record Plugin(FakeVm vm, FakeFiles files, DataInputStream in, OutputStream out, OutputStream console) {
        void run() throws IOException {
            send(files.boot(vm));
            while (true) {
                answer(read(REQUEST_SIZE));
            }
        }

        private void answer(ByteBuffer request) throws IOException {
            Protocol.Request type = Protocol.Request.values()[request.getInt()];
            int calls = request.getInt();
            request.getInt(); // whether there are races
            boolean profile = request.getInt() != 0;
            int argument = request.getInt();
            switch (type) {
                case RUN -> send(vm.answerRun(readProgram(calls), profile, argument));
                case SETTLE, SCRIBBLE -> send(vm.answerSettle());
                case READ ->
                    send(files.read(
                            vm,
                            StandardCharsets.US_ASCII.decode(request).toString().trim()));
                case HOOKS -> read(2 * Integer.BYTES * read(Integer.BYTES).getInt());
                case SAVE -> vm.save();
                case RESTORE -> {
                    if (argument == Protocol.Snapshot.INITIAL.ordinal()) {
                        vm.reset();
                    } else {
                        vm.restore();
                    }
                }
            }
        }

        private Program readProgram(int count) throws IOException {
            ByteBuffer bytes = read(count * Integer.BYTES * (1 + ARGS.length));
            List<Call> calls = new ArrayList<>();
            while (bytes.hasRemaining()) {
                Call call = Call.of(TYPES[bytes.getInt()]);
                for (Arg arg : ARGS) {
                    call = call.with(arg, bytes.getInt());
                }
                calls.add(call);
            }
            return new Program(calls.get(0), calls.subList(1, count));
        }

        private ByteBuffer read(int size) throws IOException {
            byte[] bytes = new byte[size];
            in.readFully(bytes);
            return Protocol.buffer(bytes);
        }

        private void send(FakeVm.Answer answer) throws IOException {
            console.write(
                    (answer.console.toString() + (char) Protocol.END_OF_CONSOLE).getBytes(StandardCharsets.US_ASCII));
            for (FakeVm.Message message : answer.messages) {
                out.write(Protocol.buffer(new byte[3 * Integer.BYTES])
                        .putInt(message.type().ordinal())
                        .putInt(message.call())
                        .putInt(message.payload().length)
                        .array());
                out.write(message.payload());
            }
            out.flush();
        }
    }

    /** Takes no more boots. Each guest ends with its QEMU. */
    @Override
    public void close() throws IOException {
        boots.write('\n');
    }
}
