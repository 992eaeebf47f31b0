# By customer: number, item, status, total.
Emma Lindqvist:
  - [A-20551, Spare pole, Being packed, £0.00]
  - [A-20418, Ridge 2 tent, Delivered, £289.00]
Ruth Calder:
  - [A-20544, 6 × Ridge 2 tent, Reserved, "£1,473.90"]
  - [A-19870, 4 × Trail stove, Delivered, £156.00]
Daniel Mensah: [[A-20538, Squall jacket, Shipped, £139.00]]
Noah Petersen: [[A-20471, "Fell boots, size 43", Delivered, £165.00]]
Chloe Barnes: [[A-20526, 2 × Scout 38 pack, Delivered, £238.00]]
Henrik Dahl: [[A-18233, Drift sleeping bag, Delivered, £210.00]]
Grace Holloway: [[A-20490, "Squall jacket, size L", Delivered, £139.00]]
Amira Haddad: [[A-20509, Trail stove, Shipped, £39.00]]
Marta Kowalska: [[A-20540, Scout 38 pack, Ready to collect, £119.00]]
Sofia Marino: [[A-20502, "Fell boots, size 39", Delivered, £165.00]]
James Whitlock: [[A-20547, Scout 38 pack, Being packed, £119.00]]
Mei Tanaka: [[A-20533, Drift sleeping bag, Shipped, £210.00]]
