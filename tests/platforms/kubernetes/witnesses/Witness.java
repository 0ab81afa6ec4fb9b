import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import org.apache.curator.framework.CuratorFramework;
import org.apache.curator.framework.CuratorFrameworkFactory;
import org.apache.curator.framework.recipes.locks.InterProcessMutex;
import org.apache.curator.framework.state.ConnectionState;
import org.apache.curator.retry.RetryForever;
import org.apache.zookeeper.CreateMode;
import org.apache.zookeeper.KeeperException;
import org.apache.zookeeper.Watcher.Event.KeeperState;
import org.apache.zookeeper.ZooDefs;
import org.apache.zookeeper.ZooKeeper;

/** A witness as witnesses.py describes it. It also has twenty idle sessions, because few meet a dead server. */
public class Witness {
    public static void main(String[] arguments) throws Exception {
        for (int i = 0; i < 20; i++) {
            CountDownLatch connected = new CountDownLatch(1);
            new ZooKeeper(arguments[0], 30_000, event -> {
                if (event.getState() == KeeperState.SyncConnected) {
                    connected.countDown();
                } else if (event.getState() == KeeperState.Expired) {
                    System.out.println("expired idle");
                }
            });
            connected.await();
        }
        ZooKeeper writer = contend(arguments[0], "first").getZookeeperClient().getZooKeeper();
        contend(arguments[0], "second");
        for (int number = 0; writer.getState().isAlive(); number++) {
            try {
                writer.create("/java" + number, new byte[0], ZooDefs.Ids.OPEN_ACL_UNSAFE, CreateMode.PERSISTENT);
                System.out.println("wrote java" + number);
            } catch (KeeperException.ConnectionLossException | KeeperException.SessionExpiredException e) {
                System.out.println("unconfirmed java" + number);
            }
            TimeUnit.MILLISECONDS.sleep(200);
        }
    }

    private static CuratorFramework contend(String servers, String name) throws InterruptedException {
        // Otherwise Curator would replace the given addresses by those of the ensemble's configuration.
        CuratorFramework client = CuratorFrameworkFactory.builder().connectString(servers).sessionTimeoutMs(30_000)
            .retryPolicy(new RetryForever(100)).ensembleTracker(false).build();
        client.getConnectionStateListenable().addListener((ignored, state) -> {
            if (state == ConnectionState.LOST) {
                System.out.println("expired " + name);
            }
        });
        client.start();
        client.blockUntilConnected();
        new Thread(() -> {
            try {
                new InterProcessMutex(client, "/locks/java").acquire();
                System.out.println("holds " + name);
            } catch (Exception e) {
                System.out.println("failed " + e);
            }
        }).start();
        return client;
    }
}
