package io.matriarch.server;

import static org.assertj.core.api.Assertions.assertThat;

import io.matriarch.agent.config.ConfigSource;
import io.matriarch.server.config.ServerConfig;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Set;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

@DisplayName("The commented configuration of the distribution")
class ExampleFileTest {
  private static final Path FILE = Path.of("src/main/dist/etc/matriarch.yml");
  private static final Set<String> STORES = Set.of("etcd3");

  @TempDir private Path folder;

  @Test
  @DisplayName("is right as it is")
  void isRight() throws Exception {
    assertThat(ServerConfig.read(ConfigSource.file(FILE).read(), STORES).warnings()).isEmpty();
  }

  @Test
  @DisplayName("has the values that the installation guide prints")
  void agreesWithTheGuide() throws Exception {
    String guide = Files.readString(Path.of("../docs/install-etcd.md"));
    String block = guide.split("```yaml\n", 2)[1].split("```", 2)[0];
    Path printed = Files.writeString(folder.resolve("printed.yml"), block);

    assertThat(ConfigSource.file(FILE).read().values())
        .isEqualTo(ConfigSource.file(printed).read().values());
  }

  @Test
  @DisplayName("names nothing that is not supported, also where it is commented out")
  void isRightInFull() throws Exception {
    String all =
        Files.readString(FILE).replaceAll("(?m)^( *)#(( {2,})?([A-Za-z_.-]+:.*|- .*))$", "$1$2");
    Path full = Files.writeString(folder.resolve("full.yml"), all);

    ServerConfig config = ServerConfig.read(ConfigSource.file(full).read(), STORES);

    assertThat(config.warnings()).isEmpty();
    assertThat(config.agent().rest().tls()).isPresent();
    assertThat(config.agent().log().file()).isPresent();
    assertThat(config.proxy()).isPresent();
    assertThat(config.postgres().configDir()).isEqualTo(Path.of("/etc/postgresql/demo"));
  }
}
