package dev.pagetwin.checker.linux.guest.vm;

import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.stream.Collectors;

/**
 * The knobs of a fake guest, from further clauses of its image. {@code file PATH DEFAULT} takes 0 and 1. {@code if
 * PATH=VALUE CLAUSE} holds once that was written. With {@code runs N} the boot runs an instruction.
 * With {@code lacks PATH} the executor cannot write to a file, and with {@code refuses PATH} it
 * cannot read one.
 */
final class FakeFiles {
    private static final int ENOENT = 2;
    private static final long EINVAL = 22;

    private final Map<String, String> files = new TreeMap<>();
    private final List<String> clauses = new ArrayList<>();
    private final List<String> settings = new ArrayList<>();

    FakeFiles(String image, ByteBuffer request) {
        String[] fields = StandardCharsets.US_ASCII.decode(request).toString().split("\n?\0+");
        for (int i = 0; i + 1 < fields.length; i += 2) {
            settings.add(fields[i] + "=" + fields[i + 1]);
        }
        for (String clause : image.split(";")) {
            String[] words = clause.strip().split(" ", 3);
            if (words[0].equals("file")) {
                files.put(words[1], words[2]);
            } else if (!words[0].equals("if")) {
                clauses.add(clause.strip());
            } else if (settings.contains(words[1])) {
                clauses.add(words[2]);
            }
        }
    }

    FakeKernel kernel() {
        return FakeKernel.parse(clauses.stream()
                .filter(clause -> !clause.matches("runs .*|lacks .*|refuses .*"))
                .collect(Collectors.joining(";")));
    }

    FakeVm.Answer boot(FakeVm vm) {
        FakeVm.Answer answer = vm.answerSettle();
        for (int i = 0; i < settings.size(); i++) {
            if (!files.isEmpty() && !settings.get(i).matches(".*=[01]")) {
                answer.messages.add(0, message(Protocol.Message.REFUSED_SETTING, i, -EINVAL));
            }
        }
        clauses.stream()
                .filter(clause -> clause.startsWith("runs "))
                .map(clause -> 1L << Integer.SIZE | Long.parseLong(clause.split(" ")[1]))
                .forEach(block -> answer.messages.add(0, message(Protocol.Message.COVERAGE, 0, block)));
        clauses.stream()
                .filter(clause -> clause.startsWith("lacks "))
                .forEach(clause -> answer.messages.add(0, FakeVm.error(ENOENT, clause.replace("lacks", "write to"))));
        return answer;
    }

    FakeVm.Answer read(FakeVm vm, String path) {
        if (clauses.contains("refuses " + path)) {
            FakeVm.Answer answer = vm.answerSettle();
            answer.messages.add(0, FakeVm.error((int) EINVAL, "read of " + path));
            return answer;
        }
        String text = files.get(path);
        if (text == null) {
            return vm.answerRead(path);
        }
        FakeVm.Answer answer = vm.answerSettle();
        answer.messages.add(0, new FakeVm.Message(Protocol.Message.TEXT, 0, text.getBytes(StandardCharsets.US_ASCII)));
        return answer;
    }

    private static FakeVm.Message message(Protocol.Message type, int index, long value) {
        return new FakeVm.Message(
                type,
                index,
                Protocol.buffer(new byte[Long.BYTES]).putLong(value).array());
    }
}
