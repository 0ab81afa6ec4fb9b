import java.lang.management.ManagementFactory;
import java.util.Locale;
import java.util.Scanner;
import java.util.concurrent.CountDownLatch;
import com.sun.management.OperatingSystemMXBean;
import org.apache.zookeeper.AsyncCallback;
import org.apache.zookeeper.KeeperException;
import org.apache.zookeeper.ZooKeeper;
import org.apache.zookeeper.data.Stat;

/**
 * Runs the reads of bench/clients.sh with Apache's Java client. Usage: java JavaClient.java HOST:PORT PATH.
 * Each line "OUTSTANDING SECONDS" of standard input starts a run, so that all runs share one warm JVM.
 */
public class JavaClient {
    static class Run implements AsyncCallback.DataCallback {
        final ZooKeeper client;
        final CountDownLatch finished;
        final long deadline;
        long reads;

        Run(ZooKeeper client, int outstanding, double seconds) {
            this.client = client;
            finished = new CountDownLatch(outstanding);
            deadline = System.nanoTime() + (long) (seconds * 1e9);
        }

        @Override
        public void processResult(int code, String path, Object context, byte[] data, Stat stat) {
            if (code != 0) {
                System.err.println("a read failed: " + KeeperException.Code.get(code));
                System.exit(1);
            }
            reads++;
            if (System.nanoTime() < deadline) {
                client.getData(path, false, this, null);
            } else {
                finished.countDown();
            }
        }
    }

    static void measure(ZooKeeper client, String path, int outstanding, double seconds) throws InterruptedException {
        OperatingSystemMXBean system = ManagementFactory.getPlatformMXBean(OperatingSystemMXBean.class);
        long cpuBefore = system.getProcessCpuTime();
        long began = System.nanoTime();
        Run run = new Run(client, outstanding, seconds);
        for (int i = 0; i < outstanding; i++) {
            client.getData(path, false, run, null);
        }
        run.finished.await();
        double cpu = (system.getProcessCpuTime() - cpuBefore) / 1e9;
        System.out.printf(Locale.ROOT, "ops=%d seconds=%.3f cpu=%.3f cpu_us_per_op=%.2f%n",
            run.reads, (System.nanoTime() - began) / 1e9, cpu, cpu * 1e6 / run.reads);
    }

    public static void main(String[] arguments) throws Exception {
        ZooKeeper client = new ZooKeeper(arguments[0], 30_000, event -> {});
        Scanner input = new Scanner(System.in).useLocale(Locale.ROOT);
        while (input.hasNext()) {
            measure(client, arguments[1], input.nextInt(), input.nextDouble());
        }
        client.close();
    }
}
