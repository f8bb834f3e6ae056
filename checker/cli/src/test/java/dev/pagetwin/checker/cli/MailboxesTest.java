package dev.pagetwin.checker.cli;

import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static java.nio.charset.StandardCharsets.UTF_16;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import dev.pagetwin.checker.common.host.Directories;
import dev.pagetwin.checker.common.result.ExitCode;
import dev.pagetwin.checker.model.bug.SeededBugs;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.OutputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Base64;
import java.util.List;
import java.util.Random;
import java.util.zip.GZIPOutputStream;
import net.jqwik.api.ForAll;
import net.jqwik.api.Property;
import net.jqwik.api.ShrinkingMode;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** No way to pack a mailbox hides a failing counterexample. A mail here is a string of bytes, in ISO 8859-1. */
class MailboxesTest {
    private static final String HEAD = "From: a@example.org\nSubject: tags\n";
    private static final String DATED = "From a@example.org Sat Jan  9 10:00:00 2027\n";

    private static final List<String> SEPARATORS = List.of(
            DATED,
            "From \n",
            "From -\n",
            "From a at example.org  Sat Jan  9 10:00:00 2027\n",
            "From mboxrd@z Thu Jan  1 00:00:00 1970\n");

    /** No mbox has these, but concatenated mails, MMDF and a careless paste do. */
    private static final List<String> WRONG_SEPARATORS = List.of("", "\n", "\1\1\1\1\n", ">" + DATED, "From\n");

    private static String passing() throws IOException {
        return Files.readString(SeededBugs.named("mprotect-drops-mte").file());
    }

    /** A counterexample whose steps do not show the bug that it names. */
    private static String failing() throws IOException {
        return passing().replace("bug      mprotect-drops-mte", "bug      unuse-forgets-restore");
    }

    static byte[] gzip(byte[] bytes) throws IOException {
        ByteArrayOutputStream packed = new ByteArrayOutputStream();
        try (OutputStream out = new GZIPOutputStream(packed)) {
            out.write(bytes);
        }
        return packed.toByteArray();
    }

    private static String base64(String type, byte[] content) {
        return "Content-Type: " + type + "\nContent-Transfer-Encoding: base64\n\n"
                + Base64.getMimeEncoder(76, new byte[] {'\n'}).encodeToString(content) + "\n";
    }

    private static String multipart(String subtype, String boundary, String... parts) {
        String delimiter = "\n--" + boundary;
        return "Content-Type: multipart/" + subtype + "; boundary=" + boundary + "\n" + delimiter + "\n"
                + String.join(delimiter + "\n", parts) + delimiter + "--\n";
    }

    private static String html(String text) {
        return base64("text/html", ("<div>" + text.replace(" ", "&nbsp;").replace("\n", "<br>")).getBytes(UTF_8));
    }

    /** @param isRegular whether to use only forms that must run, and may not be refused */
    private record Builder(Random random, boolean isRegular) {
        String mailbox(String test) throws IOException {
            int mails = 1 + random.nextInt(3);
            int place = random.nextInt(mails);
            StringBuilder mailbox = new StringBuilder();
            for (int i = 0; i < mails; i++) {
                mailbox.append(pick(isRegular || random.nextBoolean() ? SEPARATORS : WRONG_SEPARATORS))
                        .append(HEAD)
                        .append(i == place ? part(test, random.nextInt(4)) : harmless())
                        .append(pick(List.of("", "\n")));
            }
            return random.nextBoolean()
                    ? mailbox.toString()
                    : mailbox.toString().replace("\n", "\r\n");
        }

        private String harmless() throws IOException {
            return new Builder(random, /* isRegular= */ true).leaf(pick(List.of(passing(), "Thanks.\n")));
        }

        private String part(String text, int depth) throws IOException {
            if (depth == 0) {
                return leaf(text);
            }
            String inner = part(text, depth - 1);
            String boundary = "b" + random.nextInt(1 << 30) + "x";
            return switch (random.nextInt(isRegular ? 4 : 9)) {
                case 0 -> multipart("mixed", boundary, harmless(), inner);
                case 1 -> multipart("mixed", boundary, inner, harmless());
                case 2 -> multipart("alternative", boundary, inner, html(text));
                case 3 -> "Content-Type: message/rfc822\n\n" + HEAD + inner;
                case 4 -> multipart("alternative", boundary, "\nSee the HTML.\n", inner);
                case 5 -> multipart("mixed", boundary, harmless()) + inner;
                case 6 -> base64("application/mbox", (DATED + HEAD + inner).getBytes(ISO_8859_1));
                case 7 -> base64("message/rfc822", (HEAD + inner).getBytes(ISO_8859_1));
                default -> multipart("mixed", boundary, "\nFrom here on:\nNote: one\n", inner);
            };
        }

        private String leaf(String text) throws IOException {
            byte[] bytes = text.getBytes(UTF_8);
            return switch (random.nextInt(isRegular ? 7 : 14)) {
                case 0 -> "\n" + text;
                case 1 -> "\nFrom what I see:\n\n" + text.replaceAll("(?m)^", "> ");
                case 2 -> base64("text/plain", bytes);
                case 3 -> base64("application/octet-stream", bytes);
                case 4 -> base64("text/plain; charset=utf-16", text.getBytes(UTF_16));
                case 5 -> base64("application/gzip", gzip(bytes));
                case 6 ->
                    "Content-Transfer-Encoding: quoted-printable\n\n"
                            + text.replace("=", "=3D").replace("cex", "c=\nex");
                case 7 -> html(text);
                case 8 -> base64("text/html", ("<pre>\n" + text + "</pre>\n").getBytes(UTF_8));
                case 9 -> base64("text/plain", text.getBytes(UTF_16));
                case 10 -> base64("text/plain; charset=utf-16", bytes);
                case 11 -> base64("application/gzip", gzip(gzip(bytes)));
                case 12 -> base64("text/plain", bytes).replace("base64", "x-uuencode");
                default -> text;
            };
        }

        private String pick(List<String> choices) {
            return choices.get(random.nextInt(choices.size()));
        }
    }

    /** Replays a directory that also has a passing test, so that leaving the mailbox out would give a PASS. */
    private static CliRun replay(String mailbox, boolean isGzipped) throws IOException {
        Path directory = Files.createTempDirectory("pagetwin-mailbox");
        try {
            byte[] bytes = mailbox.getBytes(ISO_8859_1);
            Files.write(directory.resolve(isGzipped ? "t.mbox.gz" : "t.mbox"), isGzipped ? gzip(bytes) : bytes);
            Files.writeString(directory.resolve("a.steps"), "mmap\n");
            return CliRun.of("replay", directory, "--verbose", "--out", directory);
        } finally {
            Directories.delete(directory);
        }
    }

    @Property(tries = 300, seed = "1", shrinking = ShrinkingMode.OFF)
    void aFailingCounterexampleNeverPasses(@ForAll long seed, @ForAll boolean isGzipped) throws IOException {
        String mailbox = new Builder(new Random(seed), /* isRegular= */ false).mailbox(failing());
        CliRun run = replay(mailbox, isGzipped);
        assertThat(run.code()).as("%s%n%s", mailbox, run).isIn(ExitCode.FAIL, ExitCode.BAD_INPUT);
    }

    @Property(tries = 100, seed = "1", shrinking = ShrinkingMode.OFF)
    void aRegularMailboxIsNotRefused(@ForAll long seed, @ForAll boolean fails) throws IOException {
        String mailbox = new Builder(new Random(seed), /* isRegular= */ true).mailbox(fails ? failing() : passing());
        CliRun run = replay(mailbox, /* isGzipped= */ false);
        assertThat(run.code()).as("%s%n%s", mailbox, run).isEqualTo(fails ? ExitCode.FAIL : ExitCode.PASS);
    }

    @Test
    void aBareFromLineBeginsAMail() throws IOException {
        String second = "From \n" + HEAD + base64("text/plain", failing().getBytes(UTF_8));
        CliRun run = replay("From \n" + HEAD + "\n" + passing() + second, /* isGzipped= */ false);
        assertThat(run.words()).contains("t.mbox#1: REPRODUCED", "t.mbox#2: FAIL");
    }

    @Test
    void htmlWithACounterexampleIsRefusedAndTheOtherMailsRun() throws IOException {
        String mailbox = DATED + HEAD + "\n" + passing() + DATED + HEAD + html(failing());
        CliRun run = replay(mailbox, /* isGzipped= */ false);
        assertThat(run.err()).contains("t.mbox: mail 2, part 1: found HTML");
        assertThat(run.words()).contains("t.mbox: REPRODUCED");
        assertThat(run.code()).isEqualTo(ExitCode.BAD_INPUT);
    }

    @Test
    void aCounterexampleThatCannotBeCutOutIsRefused() throws IOException {
        String mail = HEAD + base64("text/plain", failing().getBytes(UTF_8));
        for (String hidden : List.of(
                failing().replaceAll("(?m)^", "JD> "),
                failing().replaceAll("(?m)^", "2027-01-09T10:00:00Z "),
                "{\\rtf1 " + failing().replace("\n", "\\par "),
                mail.replaceAll("(?m)^", "> "),
                "begin 644 a.cex\n%8V5X(#(\n`\nend\n",
                "+++ b/a.steps\n@@ -0,0 +1 @@\n+mmap mte=yes\n")) {
            CliRun run = replay(HEAD + "\n" + passing() + "\n" + hidden, /* isGzipped= */ false);
            assertThat(run.code()).as("%s%n%s", hidden, run).isEqualTo(ExitCode.BAD_INPUT);
            assertThat(run.words()).contains("t.mbox: REPRODUCED");
        }
        assertThat(replay(mail.replace('\n', '\r'), /* isGzipped= */ false).code())
                .isEqualTo(ExitCode.FAIL);
    }

    @Test
    void aPatchOfCIsNoTest() throws IOException {
        String patch = " \tfault = handle_mm_fault(vma, addr,\n+\tfault = 0;\n+cex 2 is fine, as is cex 2\n";
        CliRun run = replay(HEAD + "\n" + passing() + patch, /* isGzipped= */ false);
        assertThat(run.code()).as("%s", run).isZero();
    }

    @Test
    void theNameOfAnAttachmentIsDecoded() throws IOException {
        for (String name : List.of(
                "name*=UTF-8''%C3%A4.steps", "name=\"=?UTF-8?B?w6Quc3RlcHM=?=\"", "name*0=\"a.st\"; name*1=\"eps\"")) {
            String steps = base64("text/plain; " + name, "mmap\n".getBytes(UTF_8));
            CliRun run = replay(HEAD + multipart("mixed", "b", "\n" + passing(), steps), /* isGzipped= */ false);
            assertThat(run.err()).as(name).containsPattern("the attachment .\\.steps: found no counterexample");
        }
        for (String name : List.of("name", "name*=", "name*=x''%zz", "name*=''", "name*='", "name=\"=?x?B?*?=\"")) {
            CliRun run =
                    replay(HEAD + base64("text/plain; " + name, failing().getBytes(UTF_8)), /* isGzipped= */ false);
            assertThat(run.code()).as("%s%n%s", name, run).isIn(ExitCode.FAIL, ExitCode.BAD_INPUT);
        }
    }

    @Test
    void aMailWithoutATestNamesItsUnreadParts() throws IOException {
        CliRun run = replay(HEAD + html("mmap mte=yes\n"), /* isGzipped= */ false);
        assertThat(run.words())
                .contains("mail 1, part 1: text/html is not read")
                .endsWith("1 skipped");
    }

    @Test
    void showAndShrinkNameWhatTheyLeaveUnread(@TempDir Path temp) throws IOException {
        String zip = base64("application/zip; name=more.zip", new byte[9]);
        String image = base64("image/png; name=shot.png", new byte[9]);
        Path mail = temp.resolve("a.eml");
        Files.writeString(mail, HEAD + multipart("mixed", "b", "\n" + passing() + "\nldg = 3\n", zip, image));
        String[] named = {"more.zip", "shot.png", "outside a counterexample"};
        CliRun shrink = CliRun.of("shrink", mail);
        assertThat(shrink.words()).contains(named).endsWith("; 3 skipped");
        assertThat(shrink.code()).isZero();
        for (CliRun show : List.of(CliRun.of("show", mail), CliRun.of("show", mail, "--json"))) {
            assertThat(show.err().strip()).contains(named).endsWith("3 skipped");
            assertThat(show.code()).isZero();
        }

        Files.writeString(mail, HEAD + multipart("mixed", "b", "\nldg = 3\n", zip, image));
        assertThat(CliRun.of("show", mail).err()).contains(named);
        assertThat(CliRun.of("shrink", mail).err()).contains(named);
    }

    @Test
    void skippedPartsAreNamedAndCounted() throws IOException {
        String letter = multipart("alternative", "a", "\n" + passing(), html(passing()));
        String image = base64("image/png; name=shot.png", new byte[9]);
        CliRun run = replay(HEAD + multipart("mixed", "b", letter, image), /* isGzipped= */ false);
        assertThat(run.words())
                .contains("mail 1, part 2: SKIP", "the attachment shot.png: SKIP")
                .endsWith("reproduced, 2 skipped");
        assertThat(run.code()).isZero();
    }
}
