using Orders;

if (args is ["self-test"])
    await SelfTest.RunAsync();
else
    await OrdersService.Build(args).RunAsync();
