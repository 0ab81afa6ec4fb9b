using Quoll.Cli;
using Quoll.Protocol.Platform;

SocketSettings.Apply();
SystemTerminal.EnableEscapeCodes();
using var signals = new EndSignals();
return await QuollCommand.RunAsync(QuollCommand.Create(signals), CommandWords.InOrder(args), signals.Stop);
