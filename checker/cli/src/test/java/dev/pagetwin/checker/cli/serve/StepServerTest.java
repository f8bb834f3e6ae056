package dev.pagetwin.checker.cli.serve;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.pagetwin.checker.cli.CliRun;
import dev.pagetwin.checker.common.result.ExitCode;
import dev.pagetwin.checker.design.UserDesign;
import dev.pagetwin.checker.model.design.DesignException;
import dev.pagetwin.checker.model.twin.Compare;
import dev.pagetwin.checker.model.twin.Design;
import dev.pagetwin.impl.arch.mte.MteSwapTags;
import java.io.IOException;
import java.net.ConnectException;
import java.net.Socket;
import java.net.URI;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.logging.Logger;
import org.jsoup.Jsoup;
import org.jsoup.nodes.Document;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class StepServerTest {
    private static final String MMAP = "mmap+mm=A+va=v0+len=1+prot=rw+mte=yes";

    private static StepServer server;
    private static URI address;

    /** A user's design whose hook throws. */
    public static final class Throwing extends MteSwapTags {
        @Override
        public void swapRestore(int slot, int pfn) {
            throw new IllegalStateException("<no> tags");
        }
    }

    @BeforeAll
    static void start() throws DesignException {
        Design design = UserDesign.load(Throwing.class.getName(), List.of());
        ServedModel model = ServedModelLoader.openFile(Path.of("unuse-forgets-restore"), design, Compare.REFINEMENT);
        server = StepServer.start(model, model::design);
        address = URI.create(server.address());
    }

    @AfterAll
    static void stop() {
        server.close();
    }

    private static Socket send(String method, String target, String host) throws IOException {
        Socket socket = new Socket(address.getHost(), address.getPort());
        String request = method + " " + target + " HTTP/1.1\r\nHost: " + host + "\r\nConnection: close\r\n\r\n";
        socket.getOutputStream().write(request.getBytes(StandardCharsets.UTF_8));
        return socket;
    }

    private static String answer(String method, String target, String host) throws IOException {
        try (Socket socket = send(method, target, host)) {
            return new String(socket.getInputStream().readAllBytes(), StandardCharsets.UTF_8);
        }
    }

    private static String get(String relative) throws IOException {
        return answer("GET", address.getPath() + relative, address.getAuthority());
    }

    @Test
    void listensOnLoopbackWithANewTokenAndEndsWithTheCommand() {
        CliRun run = CliRun.interrupted("show", "--serve");
        assertThat(run.code()).isZero();
        URI other = URI.create(run.out().split(" ")[1]);
        assertThat(other.getHost()).isEqualTo("127.0.0.1");
        assertThat(other.getPath()).matches("/[0-9a-f]{32}/").isNotEqualTo(address.getPath());
        assertThatThrownBy(() -> new Socket(other.getHost(), other.getPort()).close())
                .isInstanceOf(ConnectException.class);
    }

    @ParameterizedTest
    @ValueSource(strings = {"/", "/controls.js", "/00000000000000000000000000000000/"})
    void refusesAWrongToken(String target) throws IOException {
        assertThat(answer("GET", target, address.getAuthority()))
                .startsWith("HTTP/1.1 403")
                .contains("the token is missing or wrong")
                .doesNotContain(address.getPath());
    }

    @ParameterizedTest
    @ValueSource(strings = {"example.org", "localhost.example.org", ""})
    void refusesAnotherHost(String host) throws IOException {
        assertThat(answer("GET", address.getPath(), host))
                .startsWith("HTTP/1.1 403")
                .contains("answers only as 127.0.0.1");
    }

    @Test
    void refusesAnotherMethod() throws IOException {
        assertThat(answer("POST", address.getPath(), "localhost")).startsWith("HTTP/1.1 405");
    }

    @Test
    void refusesHeadWithoutAWarning() throws IOException {
        Logger logger = Logger.getLogger("com.sun.net.httpserver");
        List<String> logged = new CopyOnWriteArrayList<>();
        logger.setFilter(entry -> logged.add(entry.getMessage()));
        try {
            assertThat(answer("HEAD", address.getPath(), "localhost")).startsWith("HTTP/1.1 405");
        } finally {
            logger.setFilter(null);
        }
        assertThat(logged).isEmpty();
    }

    @Test
    void aRequestCannotNameAClassOrAFile() throws IOException {
        assertThat(get("?design=adi")).startsWith("HTTP/1.1 400").contains("found 'design'");
        assertThat(get("?file=a.cex")).startsWith("HTTP/1.1 400").contains("found 'file'");
        assertThat(get("controls.mustache")).startsWith("HTTP/1.1 404");
    }

    @Test
    void sizeAndWorkAreBounded() throws IOException {
        assertThat(get("?steps=" + "x".repeat(Address.MAX_LENGTH + 1)))
                .startsWith("HTTP/1.1 400")
                .endsWith("expected at most 100000");
        assertThat(get("insert?steps=" + "x".repeat(Address.MAX_LENGTH - 3) + "&text=fork"))
                .endsWith("expected at most 100000");
        assertThat(get("next?steps=" + "swapon%0A".repeat(1001))).contains("found 1001 steps, expected at most 1000");
        assertThat(get("change?steps=mmap&at=2")).endsWith("at: found '2', expected a line from 0 to 1");
        assertThat(get("insert?text=ldg&page=B+v0%0Afork"))
                .startsWith("HTTP/1.1 400")
                .contains("page: found");
    }

    @Test
    void aBadLineIsMarkedAndTheOthersStay() throws IOException {
        Document page = Jsoup.parse(get("?steps=" + MMAP + "%0A%3Cb%3E%0Afault"));
        assertThat(page.select("#line-2.marked .reason").text()).startsWith("found '<b>', expected an operation");
        assertThat(page.select("#line-3.unreached .text").text()).isEqualTo("fault");
        assertThat(page.select("#steps .op").eachText()).containsExactly("mmap");
    }

    @Test
    void theFirstAddressLeadsToOneWithTheFile() throws IOException {
        assertThat(get("")).startsWith("HTTP/1.1 303").contains("Location: ./?steps=bounds+", "unuse+mm=A");
    }

    @Test
    void aDesignThatThrowsIsAFailureWithItsHookAndLine() throws IOException {
        Document page = Jsoup.parse(get("?at=0"));
        assertThat(page.select("h1").text()).contains("FAIL", "<no> tags");
        assertThat(page.select("#step-10.fails")).hasSize(1);
        assertThat(page.select(".excerpt").text()).contains("throw new IllegalStateException(\"<no> tags\");");
        assertThat(page.select("#detail-10 .hooks").text())
                .contains("swapRestore(slot=s0, pfn=p0)", "StepServerTest.java:");
    }

    @Test
    void anEditSaysWhereEachLineCameFrom() throws IOException {
        assertThat(get("insert?steps=bounds+vas=2+tags=4%0Afault&text=ldg%0Abounds+vas=3"))
                .endsWith("\nline 1 bounds tags=4\nline 4 bounds vas=3\nline 2 fault\nline 3 ldg\n");
    }

    @Test
    void theFirstLineThatThePageHasNoRoomForIsMarked() throws IOException {
        Document page = Jsoup.parse(get("?steps=bounds+mms=26+vas=4096+pages=4096%0Ammap%0Afault%0Aload"));
        assertThat(page.select("h1[data-verdict]").text()).startsWith("INCONCLUSIVE");
        assertThat(page.select("#lines .marked").eachAttr("id")).containsExactly("line-3");
    }

    @Test
    void aSearchAfterTheFailureGivesOneLine() throws IOException {
        assertThat(get("search")).contains("the run ends at the marked line");
    }

    @Test
    void refusesOptionsThatWouldHaveNoEffect() {
        assertThat(CliRun.of("show", "--serve", "--json").err()).contains("--json: has no effect with --serve");
        assertThat(CliRun.of("show").code()).isEqualTo(ExitCode.BAD_INPUT);
    }
}
