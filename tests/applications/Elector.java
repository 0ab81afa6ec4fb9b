import static java.nio.charset.StandardCharsets.UTF_8;

import java.util.Arrays;
import org.apache.hadoop.fs.CommonConfigurationKeys;
import org.apache.hadoop.ha.ActiveStandbyElector;
import org.apache.hadoop.util.curator.ZKCuratorManager;
import org.apache.hadoop.yarn.conf.YarnConfiguration;
import org.apache.zookeeper.KeeperException;

/** Calls Hadoop's elector as YARN's resource manager does, with the settings of core-site.xml, and prints its role. */
public class Elector implements ActiveStandbyElector.ActiveStandbyElectorCallback {
    private volatile boolean active;

    public static void main(String[] arguments) throws Exception {
        // As in the resource manager, a failure ends the process, although Netty's threads are still running.
        Thread.currentThread().setUncaughtExceptionHandler((thread, failure) -> {
            failure.printStackTrace();
            Runtime.getRuntime().halt(1);
        });
        var name = arguments[0].getBytes(UTF_8);
        var settings = new YarnConfiguration();
        var callback = new Elector();
        var elector = new ActiveStandbyElector(
            settings.get(CommonConfigurationKeys.ZK_ADDRESS),
            settings.getInt(CommonConfigurationKeys.ZK_TIMEOUT_MS, CommonConfigurationKeys.ZK_TIMEOUT_MS_DEFAULT),
            settings.get(YarnConfiguration.AUTO_FAILOVER_ZK_BASE_PATH) + "/cluster",
            ZKCuratorManager.getZKAcls(settings),
            ZKCuratorManager.getZKAuths(settings),
            callback,
            CommonConfigurationKeys.HA_FC_ELECTOR_ZK_OP_RETRIES_DEFAULT,
            false,
            null);
        elector.ensureParentZNode();
        elector.joinElection(name);
        while (true) {
            try {
                if (callback.active && Arrays.equals(elector.getActiveData(), name)) {
                    say("holds the lock");
                }
            } catch (KeeperException.ConnectionLossException e) {
                say("has no connection");
            }
            Thread.sleep(250);
        }
    }

    private static void say(String text) {
        System.out.println("Elector: " + text);
    }

    private void become(String role) {
        active = role.equals("active");
        say("is " + role);
    }

    @Override
    public void becomeActive() {
        become("active");
    }

    @Override
    public void becomeStandby() {
        become("standby");
    }

    @Override
    public void enterNeutralMode() {
        become("neutral");
    }

    @Override
    public void fenceOldActive(byte[] name) {
        say("fences " + new String(name, UTF_8));
    }

    @Override
    public void notifyFatalError(String message) {
        say("has failed: " + message);
        Runtime.getRuntime().halt(1);
    }
}
