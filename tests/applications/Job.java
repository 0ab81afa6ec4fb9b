import org.apache.flink.streaming.api.environment.StreamExecutionEnvironment;
import org.apache.flink.streaming.api.functions.sink.v2.DiscardingSink;
import org.apache.flink.streaming.api.functions.source.legacy.SourceFunction;

/** An idle job of Flink that never ends. The JobManager records each of its checkpoints in ZooKeeper. */
public class Job {
    public static void main(String[] arguments) throws Exception {
        var environment = StreamExecutionEnvironment.getExecutionEnvironment();
        environment.enableCheckpointing(1000);
        environment.addSource(new Idle()).sinkTo(new DiscardingSink<>());
        environment.execute();
    }

    private static class Idle implements SourceFunction<Long> {
        private boolean cancelled;

        @Override
        public synchronized void run(SourceContext<Long> context) throws InterruptedException {
            while (!cancelled) {
                wait();
            }
        }

        @Override
        public synchronized void cancel() {
            cancelled = true;
            notifyAll();
        }
    }
}
