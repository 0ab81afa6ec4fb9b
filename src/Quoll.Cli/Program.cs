using Quoll.Cli;
using Quoll.Cli.Platform;
using Quoll.Protocol.Platform;

InheritedState.Record();
ProcessSignals.StopIgnoringChildren();
SocketSettings.Apply();
SystemTls.EnsureHome();
SystemTerminal.EnableEscapeCodes();
using var signals = EndSignals.OfProcess;
if (args is [ZkCliMode.Switch, .. var words])
    return await ZkCliMode.StartAsync(words, mode => QuollCommand.Create(signals, mode), signals.Stop);
return await CommandRunner.RunAsync(QuollCommand.Create(signals), CommandWords.InOrder(args), signals.Stop);
