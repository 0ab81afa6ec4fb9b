import java.nio.charset.StandardCharsets;
import java.util.Scanner;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.LinkedBlockingQueue;
import org.apache.curator.framework.CuratorFramework;
import org.apache.curator.framework.CuratorFrameworkFactory;
import org.apache.curator.framework.recipes.locks.InterProcessMutex;
import org.apache.curator.framework.recipes.queue.DistributedQueue;
import org.apache.curator.framework.recipes.queue.QueueBuilder;
import org.apache.curator.framework.recipes.queue.QueueConsumer;
import org.apache.curator.framework.recipes.queue.QueueSerializer;
import org.apache.curator.framework.state.ConnectionState;
import org.apache.curator.retry.RetryNTimes;

/** Passes each line of standard input through one queue, under one lock, and then prints it. */
public final class CuratorQueue implements QueueConsumer<String>, QueueSerializer<String> {
    private final BlockingQueue<String> consumed = new LinkedBlockingQueue<>();

    public static void main(String[] arguments) throws Exception {
        CuratorQueue items = new CuratorQueue();
        try (CuratorFramework client = CuratorFrameworkFactory.newClient(arguments[0], new RetryNTimes(10, 100))) {
            client.start();
            DistributedQueue<String> queue = QueueBuilder.builder(client, items, items, "/curator/queue").buildQueue();
            queue.start();
            InterProcessMutex lock = new InterProcessMutex(client, "/curator/lock");
            for (Scanner input = new Scanner(System.in); input.hasNextLine();) {
                lock.acquire();
                queue.put(input.nextLine());
                String item = items.consumed.take();
                lock.release();
                System.out.println(item);
            }
        }
    }

    @Override
    public void consumeMessage(String item) {
        consumed.add(item);
    }

    @Override
    public void stateChanged(CuratorFramework client, ConnectionState state) {
        System.err.println(state);
    }

    @Override
    public byte[] serialize(String item) {
        return item.getBytes(StandardCharsets.UTF_8);
    }

    @Override
    public String deserialize(byte[] bytes) {
        return new String(bytes, StandardCharsets.UTF_8);
    }
}
